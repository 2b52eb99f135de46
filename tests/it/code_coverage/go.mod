module example.com/node

go 1.27

require whitewater/adapters v0.0.0

replace whitewater/adapters => ../../../adapters/go
