package certs

import (
	"bytes"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"slices"
	"time"
)

// PeerName is the DNS name that the certificate of every node must have. It is never resolved. No
// public CA may issue a certificate for it, because .internal is reserved for private use.
const PeerName = "peer.hearsay.internal"

// The reasons for which a certificate is not that of a node. Explain returns errors that wrap them.
var (
	ErrExpired    = errors.New("the certificate is outside its validity period")
	ErrOtherCA    = errors.New("the certificate was not issued by the cluster's CA")
	ErrNoPeerName = errors.New("the certificate lacks the DNS name " + PeerName)
	ErrUsage      = errors.New("the certificate must allow both server and client authentication")
)

// An Identity is a node's certificate together with the CAs that the node trusts. It is immutable.
type Identity struct {
	Certificate *tls.Certificate
	// Accept and Dial configure the two ends of a connection between nodes.
	Accept, Dial *tls.Config
	// Expires is the earliest expiry in the chain of Certificate, without the CA. CAExpires is the
	// expiry of the CA at the end of that chain.
	Expires, CAExpires time.Time

	cas []*x509.Certificate
}

// ParseIdentity parses PEM files. In cert, intermediate certificates may follow the node's own, and
// ca may list several CAs. It fails unless a peer with the same ca would accept the certificate
// now.
func ParseIdentity(cert, key, ca []byte) (*Identity, error) {
	own, chain, err := parsePair(cert, key)
	if err != nil {
		return nil, err
	}
	cas, err := parseCertificates(ca)
	if err != nil {
		return nil, fmt.Errorf("the CA file %w", err)
	}
	roots := newPool(cas)
	verified, err := verifyNode(chain, roots)
	if err != nil {
		return nil, err
	}
	withoutCA := verified[:max(1, len(verified)-1)]

	// Sessions are not resumed, so that every connection is checked against the current CAs.
	return &Identity{
		Certificate: own,
		cas:         cas,
		Expires:     firstExpiry(withoutCA),
		CAExpires:   verified[len(verified)-1].NotAfter,
		Accept: &tls.Config{
			MinVersion:             tls.VersionTLS13,
			Certificates:           []tls.Certificate{*own},
			SessionTicketsDisabled: true,
			ClientAuth:             tls.RequireAndVerifyClientCert,
			ClientCAs:              roots,
			VerifyConnection:       func(s tls.ConnectionState) error { return s.PeerCertificates[0].VerifyHostname(PeerName) },
		},
		Dial: &tls.Config{
			MinVersion: tls.VersionTLS13,
			RootCAs:    roots,
			ServerName: PeerName,
			// With Certificates, a node would send none if the peer asked for another CA, and the
			// peer could not log what is wrong.
			GetClientCertificate: func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return own, nil },
		},
	}, nil
}

// Trusts returns nil if a connection whose handshake has verified these chains is still trustworthy
// at the time now. That ends when the peer's certificate expires, or when its CA is removed.
func (id *Identity) Trusts(chains [][]*x509.Certificate, now time.Time) error {
	err := ErrOtherCA
	for _, chain := range chains {
		if !slices.ContainsFunc(id.cas, chain[len(chain)-1].Equal) {
			continue
		}
		end := firstExpiry(chain)
		if !now.After(end) {
			return nil
		}
		err = fmt.Errorf("%w: it expired at %s", ErrExpired, end.Format(time.RFC3339))
	}
	return err
}

// ParsePublic parses a certificate that clients verify with their own CAs, so it need not be that
// of a node. It fails if the certificate is not valid now, or has no DNS name.
func ParsePublic(cert, key []byte) (*tls.Certificate, error) {
	own, _, err := parsePair(cert, key)
	if err != nil {
		return nil, err
	}
	if now := time.Now(); now.Before(own.Leaf.NotBefore) || now.After(own.Leaf.NotAfter) {
		return nil, outsideValidity(own.Leaf)
	}
	if len(own.Leaf.DNSNames) == 0 {
		return nil, errors.New("the certificate has no DNS name, so no client could ask for it")
	}
	return own, nil
}

// ParseCAs parses a PEM file with one or more CA certificates.
func ParseCAs(ca []byte) (*x509.CertPool, error) {
	cas, err := parseCertificates(ca)
	if err != nil {
		return nil, fmt.Errorf("the CA file %w", err)
	}
	return newPool(cas), nil
}

// Explain rewrites an error from verifying a node's certificate in the terms of this package, and
// returns other errors unchanged. Unlike that of crypto/x509, the text does not contain the current
// time, so a repeated failure can be recognized.
func Explain(err error) error {
	if invalid, ok := errors.AsType[x509.CertificateInvalidError](err); ok {
		switch invalid.Reason {
		case x509.Expired:
			return outsideValidity(invalid.Cert)
		case x509.IncompatibleUsage:
			return ErrUsage
		}
	}
	if unknown, ok := errors.AsType[x509.UnknownAuthorityError](err); ok && unknown.Cert != nil {
		return fmt.Errorf("%w: its issuer is %.100q", ErrOtherCA, unknown.Cert.Issuer.String())
	}
	if _, ok := errors.AsType[x509.HostnameError](err); ok {
		return ErrNoPeerName
	}
	return err
}

func outsideValidity(c *x509.Certificate) error {
	subject := "it"
	if c.IsCA {
		subject = fmt.Sprintf("its CA %.100q", c.Subject.String())
	}
	if time.Now().Before(c.NotBefore) {
		return fmt.Errorf("%w: %s is not valid before %s; check the clock", ErrExpired, subject, c.NotBefore.Format(time.RFC3339))
	}
	return fmt.Errorf("%w: %s expired at %s", ErrExpired, subject, c.NotAfter.Format(time.RFC3339))
}

// verifyNode checks chain as both ends of a peer connection would, and returns the verified chain
// that stays valid longest.
func verifyNode(chain []*x509.Certificate, roots *x509.CertPool) ([]*x509.Certificate, error) {
	var verified [][]*x509.Certificate
	for _, usage := range []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth} {
		var err error
		verified, err = chain[0].Verify(x509.VerifyOptions{
			DNSName:       PeerName,
			Roots:         roots,
			Intermediates: newPool(chain[1:]),
			KeyUsages:     []x509.ExtKeyUsage{usage},
		})
		if err != nil {
			return nil, Explain(err)
		}
	}
	return slices.MaxFunc(verified, func(a, b []*x509.Certificate) int { return firstExpiry(a).Compare(firstExpiry(b)) }), nil
}

func firstExpiry(chain []*x509.Certificate) time.Time {
	return slices.MinFunc(chain, func(a, b *x509.Certificate) int { return a.NotAfter.Compare(b.NotAfter) }).NotAfter
}

func parsePair(cert, key []byte) (*tls.Certificate, []*x509.Certificate, error) {
	chain, err := parseCertificates(cert)
	if err != nil {
		return nil, nil, fmt.Errorf("the certificate file %w", err)
	}
	if bytes.Contains(key, []byte("ENCRYPTED")) {
		return nil, nil, errors.New("the key is protected by a passphrase; remove it with 'openssl pkey'")
	}
	pair, err := tls.X509KeyPair(cert, key)
	if err != nil {
		return nil, nil, err
	}
	return &pair, chain, nil
}

const pemCertificate = "CERTIFICATE"

// parseCertificates returns the certificates of a PEM file. Unlike the standard library, it does
// not skip damaged ones, because a truncated bundle would silently lack a CA. The text of an error
// continues a sentence about the file.
func parseCertificates(text []byte) ([]*x509.Certificate, error) {
	var all []*x509.Certificate
	for block, rest := pem.Decode(text); block != nil; block, rest = pem.Decode(rest) {
		if block.Type != pemCertificate {
			continue
		}
		c, err := x509.ParseCertificate(block.Bytes)
		if err != nil {
			return nil, fmt.Errorf("has an invalid certificate: %w", err)
		}
		all = append(all, c)
	}
	if len(all) != bytes.Count(text, []byte("-----BEGIN "+pemCertificate+"-----")) {
		return nil, errors.New("has a damaged or truncated certificate")
	}
	if len(all) == 0 {
		return nil, errors.New("has no certificate in PEM format")
	}
	return all, nil
}

func newPool(certs []*x509.Certificate) *x509.CertPool {
	pool := x509.NewCertPool()
	for _, c := range certs {
		pool.AddCert(c)
	}
	return pool
}
