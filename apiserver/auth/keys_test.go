package auth

import (
	"bytes"
	"strings"
	"testing"
	"time"

	"github.com/golang-jwt/jwt/v5"
	"github.com/stretchr/testify/require"
)

func TestWhiteSpaceAtTheEndsOfASecretMayBePartOfIt(t *testing.T) {
	binary := strings.Repeat("\xf0", 30)
	for _, key := range []string{binary + "x\f", " " + binary + "\n", binary + "\u0085", binary + binary + "\t", secret + "\n"} {
		v := newVerifier(t, Options{KeyFile: write(t, key, 0o600)})
		issued, err := Issue(v.options.KeyFile, TokenRequest{User: "ann", Role: "user", For: time.Hour}, time.Now())
		require.NoError(t, err)
		_, err = v.Verify(issued)
		require.NoError(t, err, "%q", key)
		for _, form := range [][]byte{[]byte(key), bytes.Trim([]byte(key), asciiSpace)} {
			token, err := jwt.NewWithClaims(jwt.SigningMethodHS256, claims("ann", "user")).SignedString(form)
			require.NoError(t, err)
			_, err = v.Verify(token)
			require.NoError(t, err, "%q", form)
		}
	}
	for _, key := range []string{secret[:31] + "\n", strings.Repeat(" ", 40), binary + "\n"} {
		_, err := parseKeys([]byte(key))
		require.ErrorContains(t, err, "too short", "%q", key)
	}
}
