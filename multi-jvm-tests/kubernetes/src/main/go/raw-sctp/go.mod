module selvedge.io/raw-sctp

go 1.27.0
