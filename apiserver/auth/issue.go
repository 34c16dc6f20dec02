package auth

import (
	"bytes"
	"crypto/ecdsa"
	"crypto/ed25519"
	"crypto/rand"
	"crypto/rsa"
	"crypto/x509"
	"encoding/hex"
	"encoding/pem"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/golang-jwt/jwt/v5"

	"xce.example/apiserver/model"
)

// TokenRequest says what token to issue.
type TokenRequest struct {
	User     string
	Role     string
	Name     string
	UID, GID *uint32 // both or none; none: the server looks the user up
	Issuer   string
	Audience string
	For      time.Duration
}

// Issue makes a token, signed with the secret or the private key in keyFile.
func Issue(keyFile string, wanted TokenRequest, now time.Time) (string, error) {
	if !goodName(wanted.User) {
		return "", errors.New("--user requires a valid user name")
	}
	if !slices.Contains(model.RoleNames, wanted.Role) {
		return "", fmt.Errorf("--role %s: must be viewer, user or admin", wanted.Role)
	}
	if (wanted.UID == nil) != (wanted.GID == nil) {
		return "", errors.New("specify both --uid and --gid, or neither")
	}
	if wanted.For <= 0 {
		return "", errors.New("--hours must be greater than 0")
	}
	if !tokenName.MatchString(wanted.Name) {
		return "", errors.New("--name must have " + tokenNameRule)
	}
	data, err := readKeyFile(keyFile)
	if err != nil {
		return "", err
	}
	method, key, err := signer(data)
	if err != nil {
		return "", fmt.Errorf("%s: %w", keyFile, err)
	}
	var unique [16]byte // so that equal requests in one second get tokens with different IDs
	if _, err := rand.Read(unique[:]); err != nil {
		return "", err
	}
	claims := Claims{Role: wanted.Role, Name: wanted.Name, UID: wanted.UID, GID: wanted.GID, RegisteredClaims: jwt.RegisteredClaims{Subject: wanted.User, Issuer: wanted.Issuer,
		ID: hex.EncodeToString(unique[:]), IssuedAt: jwt.NewNumericDate(now), ExpiresAt: jwt.NewNumericDate(now.Add(wanted.For))}}
	if wanted.Audience != "" {
		claims.Audience = jwt.ClaimStrings{wanted.Audience}
	}
	return jwt.NewWithClaims(method, claims).SignedString(key)
}

func signer(data []byte) (jwt.SigningMethod, any, error) {
	if !bytes.Contains(data, []byte("-----BEGIN")) {
		secret, err := secretOf(data)
		return jwt.SigningMethodHS256, secret, err
	}
	for block, rest := pem.Decode(bytes.TrimSpace(data)); block != nil; block, rest = pem.Decode(rest) {
		var key any
		var err error
		switch block.Type {
		case "PRIVATE KEY":
			key, err = x509.ParsePKCS8PrivateKey(block.Bytes)
		case "EC PRIVATE KEY":
			key, err = x509.ParseECPrivateKey(block.Bytes)
		case "RSA PRIVATE KEY":
			key, err = x509.ParsePKCS1PrivateKey(block.Bytes)
		default:
			continue
		}
		if err != nil {
			return nil, nil, err
		}
		switch key := key.(type) {
		case *rsa.PrivateKey:
			return jwt.SigningMethodRS256, key, nil
		case ed25519.PrivateKey:
			return jwt.SigningMethodEdDSA, key, nil
		case *ecdsa.PrivateKey:
			method := map[int]jwt.SigningMethod{256: jwt.SigningMethodES256, 384: jwt.SigningMethodES384, 521: jwt.SigningMethodES512}[key.Curve.Params().BitSize]
			if method != nil {
				return method, key, nil
			}
		}
		return nil, nil, errors.New("unsupported key type; use RSA, EC (P-256, P-384, P-521) or Ed25519")
	}
	return nil, nil, errors.New("the file contains no private key; signing requires a private " +
		"key or a secret")
}
