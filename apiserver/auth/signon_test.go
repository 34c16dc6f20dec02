package auth

import (
	"crypto/ed25519"
	"encoding/json"
	"io"
	"maps"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/golang-jwt/jwt/v5"
	"github.com/stretchr/testify/require"
	"go.uber.org/zap"
	"go.uber.org/zap/zaptest/observer"
)

const testVerifier = "of the browser"

// mockProvider signs ann on. A test changes its fields before that.
type mockProvider struct {
	keyAlg      string // of its own key in the key set
	otherKeys   []any
	accessToken jwt.MapClaims
	accessKey   ed25519.PrivateKey // nil: the provider's own
}

func (p mockProvider) serve(t *testing.T) (issuer string) {
	public, private, err := ed25519.GenerateKey(nil)
	require.NoError(t, err)
	var answers map[string]any
	server := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		_ = json.NewEncoder(w).Encode(answers[r.URL.Path])
	}))
	issuer = "http://" + server.Listener.Addr().String()
	signed := func(key ed25519.PrivateKey, more jwt.MapClaims) string {
		all := jwt.MapClaims{"iss": issuer, "sub": "s1", "exp": time.Now().Add(time.Hour).Unix()}
		maps.Copy(all, more)
		token, err := jwt.NewWithClaims(jwt.SigningMethodEdDSA, all).SignedString(key)
		require.NoError(t, err)
		return token
	}
	if p.accessKey == nil {
		p.accessKey = private
	}
	ownKey := map[string]string{"kty": "OKP", "crv": "Ed25519", "alg": p.keyAlg, "x": new(jwt.Token).EncodeSegment(public)}
	answers = map[string]any{
		"/.well-known/openid-configuration": map[string]any{"issuer": issuer, "token_endpoint": issuer + "/token",
			"jwks_uri": issuer + "/keys", "id_token_signing_alg_values_supported": []string{"EdDSA"}},
		"/keys": map[string]any{"keys": append(p.otherKeys, ownKey)},
		"/token": map[string]string{"access_token": signed(p.accessKey, p.accessToken),
			"id_token": signed(private, jwt.MapClaims{"aud": "xce", "nonce": stateOf(testVerifier), "preferred_username": "ann"})},
	}
	server.Start()
	t.Cleanup(server.Close)
	return issuer
}

// callBack returns "USER as ROLE" or the page with the refusal, and the server's log.
func (p mockProvider) callBack(t *testing.T, settings, query string) (string, *observer.ObservedLogs) {
	verifier := newVerifier(t, Options{})
	core, logs := observer.New(zap.InfoLevel)
	settings = "issuer: '" + p.serve(t) + "', client_id: xce, public_url: 'http://localhost', " + settings
	handler, err := newSignOn(admitting(t, settings), verifier.options, verifier.users, zap.New(core))
	require.NoError(t, err)
	request := httptest.NewRequest("GET", "/auth/callback?state="+stateOf(testVerifier)+"&"+query, nil)
	request.AddCookie(&http.Cookie{Name: signOnCookie, Value: testVerifier})
	reply := httptest.NewRecorder()
	handler.ServeHTTP(reply, request)
	token, signedOn := strings.CutPrefix(reply.Header().Get("Location"), "/#token=")
	if !signedOn {
		return reply.Body.String(), logs
	}
	person, err := verifier.Verify(token)
	require.NoError(t, err)
	return person.User + " as " + person.Role.String(), logs
}

func TestTheProvidersReasonIsShownAndLogged(t *testing.T) {
	page, logs := mockProvider{}.callBack(t, "", "error=access_denied&error_description=E105%0A"+strings.Repeat("x", 5000))
	require.Equal(t, 1, logs.Len())
	for _, text := range []any{page, logs.All()[0].ContextMap()["error"]} {
		require.Contains(t, text, `"access_denied": "E105\nxxx`)
		require.NotContains(t, text, strings.Repeat("x", maxReasonLength))
	}
}

func TestAKeyOfAnUnknownTypeIsSkipped(t *testing.T) {
	outcome, _ := mockProvider{otherKeys: []any{
		map[string]string{"kty": "OKP", "crv": "Ed448", "x": "AAAA"},
		map[string]string{"kty": "AKP"},
		map[string]string{"kty": "RSA"},
	}}.callBack(t, "", "code=c")
	require.Equal(t, "ann as user", outcome)
}

func TestAKeyMayNameAnUnknownAlgorithm(t *testing.T) {
	outcome, _ := mockProvider{keyAlg: "OKP"}.callBack(t, "", "code=c")
	require.Equal(t, "ann as user", outcome)
}

func TestAnRSAKeyOf8192BitsIsKept(t *testing.T) {
	modulus := new(jwt.Token).EncodeSegment([]byte(strings.Repeat("\xff", 8192/8)))
	issuer := mockProvider{otherKeys: []any{map[string]string{"kty": "RSA", "n": modulus, "e": "AQAB"}}}.serve(t)
	reply, err := (&http.Client{Transport: keySetTransport{}}).Get(issuer + "/keys")
	require.NoError(t, err)
	defer reply.Body.Close()
	keys, err := io.ReadAll(reply.Body)
	require.NoError(t, err)
	require.Contains(t, string(keys), modulus)
}

func TestGroupsMayComeFromTheUsersSignedAccessToken(t *testing.T) {
	_, foreignKey, err := ed25519.GenerateKey(nil)
	require.NoError(t, err)
	roles := map[string]any{"roles": []string{"ops"}}
	for _, each := range []struct {
		provider mockProvider
		want     string
	}{
		{mockProvider{accessToken: jwt.MapClaims{"realm_access": roles, "aud": "account", "preferred_username": "bob"}}, "ann as admin"},
		{mockProvider{accessToken: jwt.MapClaims{"realm_access": roles, "sub": "s2"}}, "ann as user"},
		{mockProvider{accessToken: jwt.MapClaims{"realm_access": roles}, accessKey: foreignKey}, "ann as user"},
	} {
		outcome, _ := each.provider.callBack(t, "groups_claim: realm_access.roles, admin_groups: [ops]", "code=c")
		require.Equal(t, each.want, outcome)
	}
}

func TestAnotherAPIsRolesInTheAccessTokenGiveNoRights(t *testing.T) {
	provider := mockProvider{accessToken: jwt.MapClaims{"roles": []string{"ops"}, "aud": "other"}}
	outcome, _ := provider.callBack(t, "groups_claim: roles, admin_groups: [ops]", "code=c")
	require.Equal(t, "ann as user", outcome)
}
