// Package certs defines the certificates and keys that secure a cluster. It parses and checks them
// for a node, and creates and rotates them for 'hearsay certs'.
//
// # Identity
//
// A node belongs to a cluster if its certificate chains to the cluster's CA and carries [PeerName].
// Peers verify that name instead of the address that they dialed, because addresses change and are
// learned by gossip. A certificate therefore says that its holder is a node, but not which one, and
// all nodes may share a certificate.
//
// # Cluster key
//
// TLS cannot protect memberlist's UDP packets or the bookmarks that clients keep. Both use keys
// that are derived from a shared secret with HKDF; see [Keys].
package certs
