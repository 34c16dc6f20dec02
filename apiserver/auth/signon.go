package auth

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/coreos/go-oidc/v3/oidc"
	"golang.org/x/oauth2"
)

const (
	signOnCookie   = "xce-sign-on"
	signOnWithin   = 10 * time.Minute // at the provider's page
	providerWithin = 10 * time.Second
	signedOnFor    = 12 * time.Hour
)

// OIDC names the provider of single sign-on, and what this server is to it.
type OIDC struct {
	Issuer     string   `yaml:"issuer"` // its URL; "": no single sign-on
	ClientID   string   `yaml:"client_id"`
	SecretFile string   `yaml:"client_secret_file"` // "": a public client
	PublicURL  string   `yaml:"public_url"`         // of this server, as browsers reach it
	UserClaim  string   `yaml:"user_claim"`         // holds the user's name in the cluster; default: preferred_username
	Admins     []string `yaml:"admins"`             // users with the role admin
}

// signOn leads a browser through OpenID Connect's authorization code flow with PKCE, and gives it a token of this server. All that belongs to one
// sign-on is in the browser's cookie, so any apiserver can finish it.
type signOn struct {
	OIDC
	tokens   Options
	secret   string
	provider atomic.Pointer[oidc.Provider] // found at the first sign-on: the server starts while the provider is away
}

// NewSignOn serves /auth/. The error says which setting is wrong.
func NewSignOn(settings OIDC, tokens Options) (http.Handler, error) {
	s := &signOn{OIDC: settings, tokens: tokens}
	s.PublicURL = strings.TrimSuffix(s.PublicURL, "/")
	if s.ClientID == "" || !strings.HasPrefix(s.PublicURL, "http") {
		return nil, errors.New("auth.oidc requires client_id and public_url (such as " +
			"https://xce.example.org)")
	}
	if s.UserClaim == "" {
		s.UserClaim = "preferred_username"
	}
	if _, err := s.token("anybody"); err != nil {
		return nil, fmt.Errorf("cannot sign tokens for auth.oidc; auth.key_file must contain a shared secret: %w", err)
	}
	if s.SecretFile != "" {
		secret, err := readKeyFile(s.SecretFile)
		if err != nil {
			return nil, fmt.Errorf("auth.oidc.client_secret_file: %w", err)
		}
		s.secret = string(secret)
	}
	mux := http.NewServeMux()
	mux.HandleFunc("GET /auth/offered", func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusNoContent) })
	mux.Handle("GET /auth/login", s.step(s.begin))
	mux.Handle("GET /auth/callback", s.step(s.finish))
	return mux, nil
}

// step sends the browser on to where next says.
func (s *signOn) step(next func(http.ResponseWriter, *http.Request, *oauth2.Config) (string, error)) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		ctx, cancel := context.WithTimeout(oidc.ClientContext(r.Context(), &http.Client{Timeout: providerWithin}), providerWithin)
		defer cancel()
		w.Header().Set("Cache-Control", "no-store")
		if s.provider.Load() == nil {
			provider, err := oidc.NewProvider(ctx, s.Issuer)
			if err != nil {
				http.Error(w, fmt.Sprintf("The single sign-on provider is unavailable: %v. Run "+
					"'xce login' to get a token instead.", err), http.StatusBadGateway)
				return
			}
			s.provider.Store(provider)
		}
		to, err := next(w, r.WithContext(ctx), &oauth2.Config{ClientID: s.ClientID, ClientSecret: s.secret, Endpoint: s.provider.Load().Endpoint(),
			RedirectURL: s.PublicURL + "/auth/callback", Scopes: []string{oidc.ScopeOpenID, "profile"}})
		if err != nil {
			http.Error(w, fmt.Sprintf("You are not signed in: %v. Start again at %s/", err, s.PublicURL), http.StatusUnauthorized)
			return
		}
		http.Redirect(w, r, to, http.StatusSeeOther)
	}
}

func (s *signOn) setCookie(w http.ResponseWriter, value string, life time.Duration) {
	http.SetCookie(w, &http.Cookie{Name: signOnCookie, Value: value, Path: "/auth/", MaxAge: int(life.Seconds()), HttpOnly: true,
		Secure: strings.HasPrefix(s.PublicURL, "https:"), SameSite: http.SameSiteLaxMode})
}

// stateOf ties the provider's answer and its ID token to the browser that has this PKCE verifier.
func stateOf(verifier string) string {
	return fmt.Sprintf("%x", sha256.Sum256([]byte("state "+verifier)))
}

func (s *signOn) begin(w http.ResponseWriter, _ *http.Request, client *oauth2.Config) (string, error) {
	verifier := oauth2.GenerateVerifier()
	s.setCookie(w, verifier, signOnWithin)
	return client.AuthCodeURL(stateOf(verifier), oidc.Nonce(stateOf(verifier)), oauth2.S256ChallengeOption(verifier)), nil
}

func (s *signOn) finish(w http.ResponseWriter, r *http.Request, client *oauth2.Config) (string, error) {
	cookie, err := r.Cookie(signOnCookie)
	if err != nil || r.FormValue("state") != stateOf(cookie.Value) {
		return "", errors.New("this sign-on has expired or was started in another browser")
	}
	s.setCookie(w, "", -time.Second)
	if refusal := r.FormValue("error"); refusal != "" {
		return "", fmt.Errorf("the sign-on provider returned the error %q", refusal)
	}
	granted, err := client.Exchange(r.Context(), r.FormValue("code"), oauth2.VerifierOption(cookie.Value))
	if err != nil {
		return "", err
	}
	user, err := s.userOf(r.Context(), granted, stateOf(cookie.Value))
	if err != nil {
		return "", err
	}
	token, err := s.token(user)
	return "/#token=" + token, err
}

// userOf finds the user's name in the ID token, or else asks the provider for it.
func (s *signOn) userOf(ctx context.Context, granted *oauth2.Token, nonce string) (string, error) {
	provider := s.provider.Load()
	raw, _ := granted.Extra("id_token").(string)
	id, err := provider.Verifier(&oidc.Config{ClientID: s.ClientID}).Verify(ctx, raw)
	if err != nil {
		return "", err
	}
	var claims map[string]any
	if id.Nonce != nonce || id.Claims(&claims) != nil {
		return "", errors.New("the provider's ID token does not match this sign-on attempt")
	}
	if claims[s.UserClaim] == nil {
		if info, err := provider.UserInfo(ctx, oauth2.StaticTokenSource(granted)); err == nil && info.Subject == id.Subject {
			_ = info.Claims(&claims) // the next lines tell
		}
	}
	user, _ := claims[s.UserClaim].(string)
	if !goodName(user) || user == "root" {
		return "", fmt.Errorf("%q is not an allowed user name; it came from the sign-on "+
			"provider's %s claim (see auth.oidc.user_claim)", user, s.UserClaim)
	}
	return user, nil
}

func (s *signOn) token(user string) (string, error) {
	wanted := TokenRequest{User: user, Role: "user", Issuer: s.tokens.Issuer, Audience: s.tokens.Audience, For: signedOnFor}
	if slices.Contains(s.Admins, user) {
		wanted.Role = "admin"
	}
	return Issue(s.tokens.KeyFile, wanted, time.Now())
}
