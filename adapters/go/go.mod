// Requires no library, so that an adapter never changes the versions that a project has chosen.
// Vet and test a package from the module of its server in examples/rafts/.
module whitewater/adapters

go 1.27
