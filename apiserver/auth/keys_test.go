package auth

import (
	"encoding/hex"
	"os"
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
		token, err := jwt.NewWithClaims(jwt.SigningMethodHS256, claims("ann", "user")).SignedString([]byte(key))
		require.NoError(t, err)
		_, err = v.Verify(token)
		require.NoError(t, err, "%q", key)
	}
	for _, key := range []string{secret[:31] + "\n", strings.Repeat(" ", 40), binary + "\n"} {
		_, err := parseKeys([]byte(key))
		require.ErrorContains(t, err, "too short", "%q", key)
	}
}

func TestOnlyTheSecretOfXceLoginAndTheWholeFileVerify(t *testing.T) {
	examples, err := os.ReadFile("secrets.txt")
	require.NoError(t, err)
	for _, line := range strings.Split(strings.TrimSpace(string(examples)), "\n") {
		words := strings.Fields(line)
		name, whole, want := words[0], words[1], words[2]
		file, err := hex.DecodeString(whole)
		require.NoError(t, err)
		signing, err := secretOf(file)
		require.NoError(t, err, name)
		require.Equal(t, want, hex.EncodeToString(signing), name)
		keys, err := parseKeys(file)
		require.NoError(t, err, name)
		for _, key := range keys.byMethod["HS256"] {
			require.Contains(t, []string{want, whole}, hex.EncodeToString(key.([]byte)), name)
		}
	}
}
