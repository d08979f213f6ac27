package transport

// Move changes l's address as checkAddress does.
var Move = (*Transport).changeAddress
