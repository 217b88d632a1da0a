module selvedge.io/raw-sctp

go 1.26.0
