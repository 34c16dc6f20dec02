package auth

import (
	"bytes"
	"context"
	"encoding/json"
	"io"
	"net/http"

	"github.com/coreos/go-oidc/v3/oidc"
	"github.com/go-jose/go-jose/v4"
)

// go-jose's default of 4,096 would lock out the users of a provider with a larger key.
func init() { jose.MaxRSAModulusBits = 16384 }

// provider is a discovered OpenID provider, with the verifiers of its tokens.
type provider struct {
	*oidc.Provider
	idTokens, accessTokens *oidc.IDTokenVerifier
}

func discover(ctx context.Context, settings OIDC) (*provider, error) {
	found, err := oidc.NewProvider(ctx, settings.Issuer)
	if err != nil {
		return nil, err
	}
	keys := oidc.ClientContext(context.Background(),
		&http.Client{Timeout: providerWithin, Transport: keySetTransport{}})
	return &provider{
		Provider: found,
		idTokens: found.VerifierContext(keys, &oidc.Config{ClientID: settings.ClientID}),
		// Their audience is some API, and they come straight from the token endpoint.
		accessTokens: found.VerifierContext(keys, &oidc.Config{SkipClientIDCheck: true}),
	}, nil
}

// accessClaim returns a claim of an access token. It returns nil unless the provider has signed that
// as a JWT for this subject, which it need not do.
func (p *provider) accessClaim(ctx context.Context, token, subject, name string) any {
	verified, err := p.accessTokens.Verify(ctx, token)
	var claims claimSet
	if err != nil || verified.Subject != subject || verified.Claims(&claims) != nil {
		return nil
	}
	return claims.find(name)
}

// keySetTransport removes the keys that cannot be parsed from a key set, as RFC 7517 asks in
// section 5. go-oidc would refuse the whole set for a malformed one. The other keys lose their
// optional "alg", because go-oidc ignores a key with an unknown value there, such as "RSA".
type keySetTransport struct{}

func (keySetTransport) RoundTrip(request *http.Request) (*http.Response, error) {
	response, err := boundedTransport{}.RoundTrip(request)
	if err != nil || response.StatusCode != http.StatusOK {
		return response, err
	}
	var set struct {
		Keys []json.RawMessage `json:"keys"`
	}
	if err := json.NewDecoder(response.Body).Decode(&set); err != nil {
		return nil, err
	}
	var usable jose.JSONWebKeySet
	for _, text := range set.Keys {
		var key jose.JSONWebKey
		if key.UnmarshalJSON(text) == nil {
			key.Algorithm = ""
			usable.Keys = append(usable.Keys, key)
		}
	}
	body, err := json.Marshal(usable)
	if err != nil {
		return nil, err
	}
	response.Body, response.ContentLength = io.NopCloser(bytes.NewReader(body)), int64(len(body))
	return response, nil
}
