// Package auth says who a bearer token belongs to and what they may do. Tokens are JWTs, signed by a key of a file: a shared secret, or the
// private half of public keys. Keys come from files only: never from arguments, and never into logs.
package auth

import (
	"bytes"
	"crypto/ecdsa"
	"crypto/ed25519"
	"crypto/elliptic"
	"crypto/rsa"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"os"
	"unicode"
	"unicode/utf8"

	"github.com/golang-jwt/jwt/v5"
)

const (
	minSecretBytes = 32
	maxKeyFile     = 1 << 20
)

// keySet is what a key file holds. Every key has exactly one kind of algorithm, so that a token cannot choose another for it.
type keySet struct {
	byMethod map[string][]jwt.VerificationKey
	methods  []string
}

func (k *keySet) add(key jwt.VerificationKey, methods ...string) {
	for _, method := range methods {
		if _, known := k.byMethod[method]; !known {
			k.methods = append(k.methods, method)
		}
		k.byMethod[method] = append(k.byMethod[method], key)
	}
}

// readKeyFile reads a file that others may not read, unless it holds public keys only.
func readKeyFile(path string) ([]byte, error) {
	file, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	info, err := file.Stat()
	if err != nil {
		return nil, err
	}
	if info.Size() > maxKeyFile {
		return nil, fmt.Errorf("%s is too large to be a key file (%d bytes; the limit is 1 MiB)", path, info.Size())
	}
	data := make([]byte, info.Size())
	n, err := file.Read(data)
	if err != nil && info.Size() > 0 {
		return nil, err
	}
	data = data[:n]
	public := bytes.Contains(data, []byte("-----BEGIN")) && !bytes.Contains(data, []byte("PRIVATE KEY"))
	if !public && info.Mode().Perm()&0o007 != 0 {
		return nil, fmt.Errorf("key file %s is accessible to all users; run chmod 600 on it, "+
			"and replace the key if it may have leaked", path)
	}
	return data, nil
}

// secretOf returns the secret with which to sign. That is the file without surrounding white space,
// unless a binary key needs those bytes to be long enough. 'xce login' has the same rule, and both
// are tested with secrets.txt.
func secretOf(data []byte) ([]byte, error) {
	secret := bytes.TrimSpace(data)
	isText := utf8.Valid(data) && !bytes.ContainsFunc(data, func(c rune) bool {
		return unicode.IsControl(c) && !unicode.IsSpace(c)
	})
	if len(secret) < minSecretBytes && !isText {
		secret = data
	}
	if len(secret) < minSecretBytes {
		return nil, fmt.Errorf("the secret is too short (%d bytes, minimum %d); generate "+
			"one with 'openssl rand -base64 48'", len(secret), minSecretBytes)
	}
	return secret, nil
}

// parseKeys makes the set of a key file: public keys or certificates in PEM, one or several, or a secret of 32 bytes or more.
func parseKeys(data []byte) (*keySet, error) {
	set := &keySet{byMethod: map[string][]jwt.VerificationKey{}}
	if !bytes.Contains(data, []byte("-----BEGIN")) {
		secret, err := secretOf(data)
		if err != nil {
			return nil, err
		}
		set.add(secret, "HS256")
		if !bytes.Equal(data, secret) {
			set.add(data, "HS256") // Slurm's clients sign with the whole file
		}
		return set, nil
	}
	for rest := bytes.TrimSpace(data); ; {
		var block *pem.Block
		if block, rest = pem.Decode(rest); block == nil {
			break
		}
		if err := set.addPEM(block); err != nil {
			return nil, err
		}
	}
	if len(set.methods) == 0 {
		return nil, errors.New("the file contains no complete PEM block")
	}
	return set, nil
}

func (k *keySet) addPEM(block *pem.Block) error {
	var public any
	var err error
	switch block.Type {
	case "PUBLIC KEY":
		public, err = x509.ParsePKIXPublicKey(block.Bytes)
	case "CERTIFICATE":
		var certificate *x509.Certificate
		if certificate, err = x509.ParseCertificate(block.Bytes); err == nil {
			public = certificate.PublicKey
		}
	case "PRIVATE KEY", "EC PRIVATE KEY", "RSA PRIVATE KEY":
		return errors.New("the file contains a private key, but the server needs the public " +
			"key; extract it with 'openssl pkey -pubout'")
	default:
		return fmt.Errorf("unsupported PEM block %q; expected PUBLIC KEY or CERTIFICATE", block.Type)
	}
	if err != nil {
		return fmt.Errorf("cannot parse the %s block: %w", block.Type, err)
	}
	switch key := public.(type) {
	case *rsa.PublicKey:
		if key.N.BitLen() < 2048 {
			return fmt.Errorf("an RSA key of %d bits is too short; the minimum is 2048", key.N.BitLen())
		}
		k.add(key, "RS256", "RS384", "RS512", "PS256")
	case *ecdsa.PublicKey:
		method, known := map[elliptic.Curve]string{elliptic.P256(): "ES256", elliptic.P384(): "ES384", elliptic.P521(): "ES512"}[key.Curve]
		if !known {
			return errors.New("an EC key must use curve P-256, P-384 or P-521")
		}
		k.add(key, method)
	case ed25519.PublicKey:
		k.add(key, "EdDSA")
	default:
		return fmt.Errorf("a key of type %T is not supported; use RSA, EC or Ed25519", public)
	}
	return nil
}
