package transport

// Move changes a transport's address, as checkAddress does.
var Move = (*Transport).changeAddress
