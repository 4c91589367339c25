module cell/runtime

go 1.27
