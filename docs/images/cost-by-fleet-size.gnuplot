# SPDX-License-Identifier: Apache-2.0
# Copyright the Selvedge authors
#
# Draws the chart of reference/performance.md, which lists the commands that measure these values.
# After updating them, run in this directory: gnuplot cost-by-fleet-size.gnuplot

# Edges, and the milliseconds until a changed Node, an added Node and a changed Service are signed.
$authority << END
1000   151  149  122
3000   132  132  114
10000  170  191  140
END

# Edges, and the milliseconds for a connector's plan from scratch and after one changed grant.
$connector << END
100    18.2  0.128
1000   209   0.226
3000   720   0.197
10000  2979  0.173
END

set terminal svg size 920,360 font "Helvetica,Arial,sans-serif,14" background "white" noenhanced
set output "cost-by-fleet-size.svg"
set multiplot layout 1,2
set style data linespoints
set style line 1 linecolor "#0b6e99" linewidth 2 pointtype 7 pointsize 0.7
set style line 2 linecolor "#c2571a" linewidth 2 pointtype 5 pointsize 0.7
set style line 3 linecolor "#3f7d20" linewidth 2 pointtype 9 pointsize 0.8
set border 3
set tics nomirror scale 0.5,0
set grid ytics linecolor "#d9dee3" dashtype solid
set key left top Left reverse samplen 2
set logscale x
set xlabel "Edges in the fabric"

set title "The authority signs one change"
set xtics ("1,000" 1000, "3,000" 3000, "10,000" 10000)
set format y "%.0f ms"
plot [850:12000] [0:300] $authority using 1:2 linestyle 1 title "Changed Node", \
    "" using 1:3 linestyle 2 title "Added Node", \
    "" using 1:4 linestyle 3 title "Changed Service"

set title "A connector computes its plan"
set xtics ("100" 100, "1,000" 1000, "3,000" 3000, "10,000" 10000)
set logscale y
set ytics ("0.1 ms" 0.1, "1 ms" 1, "10 ms" 10, "100 ms" 100, "1 s" 1000, "10 s" 10000)
plot [80:13000] [0.05:20000] $connector using 1:2 linestyle 2 title "From scratch", \
    "" using 1:3 linestyle 1 title "After one changed grant"
unset multiplot
