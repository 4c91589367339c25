module cell/runtime

go 1.23
