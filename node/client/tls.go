package client

import (
	"crypto/tls"
	"crypto/x509"

	"hearsay/node/security/certs"
)

// TLSConfig returns a configuration that trusts only the CAs in ca, which is the content of a PEM
// file. Use it as the TLSClientConfig of the Transport of a Client or an Admin.
//
// It accepts the certificate of any node of the cluster, which it recognizes by certs.PeerName. A
// node can therefore be reached at an address that was unknown when its certificate was issued,
// such as the IP address of a pod or a forwarded port. Any other server, such as a proxy, must be
// addressed by a DNS name that its certificate has.
func TLSConfig(ca []byte) (*tls.Config, error) {
	roots, err := certs.ParseCAs(ca)
	if err != nil {
		return nil, err
	}
	return &tls.Config{
		InsecureSkipVerify: true, // the standard verification knows only one name, so VerifyConnection replaces it
		VerifyConnection: func(s tls.ConnectionState) error {
			leaf := s.PeerCertificates[0]
			opt := x509.VerifyOptions{DNSName: s.ServerName, Roots: roots, Intermediates: x509.NewCertPool()}
			// ServerName is empty for an IP address, and an empty DNSName would match every
			// certificate.
			if s.ServerName == "" || leaf.VerifyHostname(certs.PeerName) == nil {
				opt.DNSName = certs.PeerName
			}
			for _, c := range s.PeerCertificates[1:] {
				opt.Intermediates.AddCert(c)
			}
			if _, err := leaf.Verify(opt); err != nil {
				return &tls.CertificateVerificationError{UnverifiedCertificates: s.PeerCertificates, Err: err}
			}
			return nil
		},
	}, nil
}
