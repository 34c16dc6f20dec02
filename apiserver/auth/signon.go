package auth

import (
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/coreos/go-oidc/v3/oidc"
	"go.uber.org/zap"
	"golang.org/x/oauth2"

	"xce.example/apiserver/model"
	"xce.example/apiserver/outside"
)

const (
	signOnCookie   = "xce-sign-on"
	signOnWithin   = 10 * time.Minute // at the provider's page
	providerWithin = 10 * time.Second
	signedOnFor    = 12 * time.Hour

	maxProviderBytes = 1 << 20 // of one answer, and so of the claims
	maxReasonLength  = 1000    // of the provider's explanation, in characters
)

var scopeName = regexp.MustCompile(`^[!#-\[\]-~]+$`) // RFC 6749, section 3.3

// OIDC names the provider of single sign-on, and what this server is to it.
type OIDC struct {
	Issuer     string   `yaml:"issuer"` // its URL; "": no single sign-on
	ClientID   string   `yaml:"client_id"`
	SecretFile string   `yaml:"client_secret_file"` // "": a public client
	PublicURL  string   `yaml:"public_url"`         // of this server, as browsers reach it
	UserClaim  string   `yaml:"user_claim"`         // holds the user's name in the cluster
	Admins     []string `yaml:"admins"`             // users with the role admin

	Scopes []string `yaml:"scopes"` // beside openid; nil: profile

	UserDomains []string          `yaml:"user_domains"` // NAME@DOMAIN in the user claim is the user NAME
	UserMap     map[string]string `yaml:"user_map"`     // user names, by the user claim
	MinUID      *uint32           `yaml:"min_uid"`      // nil: 1000

	GroupsClaim  string   `yaml:"groups_claim"` // default: groups
	AdminGroups  []string `yaml:"admin_groups"`
	UserGroups   []string `yaml:"user_groups"` // required, unless ViewerGroups is set
	ViewerGroups []string `yaml:"viewer_groups"`
}

// signOn leads a browser through OpenID Connect's authorization code flow with PKCE, and gives it a token of this server. All that belongs to one
// sign-on is in the browser's cookie, so any apiserver can finish it.
type signOn struct {
	OIDC
	tokens    Options
	secret    string
	admission *admission
	log       *zap.Logger
	provider  atomic.Pointer[provider] // found at the first sign-on: the server starts while the provider is away
}

// NewSignOn serves /auth/. The error says which setting is wrong.
func NewSignOn(settings OIDC, tokens Options, log *zap.Logger) (http.Handler, error) {
	return newSignOn(settings, tokens, outside.ThisHost, log)
}

func newSignOn(settings OIDC, tokens Options, users *outside.Users, log *zap.Logger) (http.Handler, error) {
	s := &signOn{OIDC: settings, tokens: tokens, log: log}
	s.PublicURL = strings.TrimSuffix(s.PublicURL, "/")
	if s.ClientID == "" || !strings.HasPrefix(s.PublicURL, "http") {
		return nil, errors.New("auth.oidc requires client_id and public_url (such as " +
			"https://xce.example.org)")
	}
	var err error
	if s.Scopes, err = scopesOf(settings); err != nil {
		return nil, err
	}
	if s.admission, err = newAdmission(settings, users.Find); err != nil {
		return nil, err
	}
	if _, err := s.token("anybody", model.User); err != nil {
		return nil, fmt.Errorf("cannot sign tokens for auth.oidc; auth.key_file must contain a shared secret: %w", err)
	}
	if s.SecretFile != "" {
		secret, err := readKeyFile(s.SecretFile)
		if err != nil {
			return nil, fmt.Errorf("auth.oidc.client_secret_file: %w", err)
		}
		s.secret = string(bytes.TrimSpace(secret))
	}
	mux := http.NewServeMux()
	mux.HandleFunc("GET /auth/offered", func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusNoContent) })
	mux.Handle("GET /auth/login", s.step(s.begin))
	mux.Handle("GET /auth/callback", s.step(s.finish))
	return mux, nil
}

// scopesOf returns the scopes to request.
func scopesOf(settings OIDC) ([]string, error) {
	if settings.Scopes == nil {
		return []string{oidc.ScopeOpenID, "profile"}, nil
	}
	scopes := []string{oidc.ScopeOpenID}
	for _, scope := range settings.Scopes {
		if !scopeName.MatchString(scope) {
			return nil, fmt.Errorf("auth.oidc.scopes: invalid scope %q; write a list, such as [profile, email]", scope)
		}
		if !slices.Contains(scopes, scope) {
			scopes = append(scopes, scope)
		}
	}
	return scopes, nil
}

// step sends the browser on to where next says, unless next has written a page.
func (s *signOn) step(next func(http.ResponseWriter, *http.Request, *oauth2.Config) (string, error)) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		ctx, cancel := context.WithTimeout(oidc.ClientContext(r.Context(), &http.Client{Timeout: providerWithin, Transport: boundedTransport{}}), providerWithin)
		defer cancel()
		ctx, abort := context.WithCancelCause(ctx)
		defer abort(nil)
		ctx = context.WithValue(ctx, abortKey{}, abort)
		w.Header().Set("Cache-Control", "no-store")
		if s.provider.Load() == nil {
			provider, err := discover(ctx, s.OIDC)
			if err != nil {
				http.Error(w, fmt.Sprintf("The single sign-on provider is unavailable: %v. Run "+
					"'xce login' to get a token instead.", err), http.StatusBadGateway)
				return
			}
			s.provider.Store(provider)
		}
		to, err := next(w, r.WithContext(ctx), &oauth2.Config{ClientID: s.ClientID, ClientSecret: s.secret, Endpoint: s.provider.Load().Endpoint(),
			RedirectURL: s.PublicURL + "/auth/callback", Scopes: s.Scopes})
		if err != nil {
			http.Error(w, fmt.Sprintf("You are not signed in: %v. Start again at %s/", err, s.PublicURL), http.StatusUnauthorized)
			return
		}
		if to != "" {
			http.Redirect(w, r, to, http.StatusSeeOther)
		}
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

func (s *signOn) begin(w http.ResponseWriter, r *http.Request, client *oauth2.Config) (string, error) {
	verifier := oauth2.GenerateVerifier()
	cookie := verifier
	if command := r.FormValue("command"); commandForm.MatchString(command) {
		cookie += "." + command
	} else if command != "" {
		return "", errors.New("this address is incomplete; copy all of it from the terminal")
	}
	s.setCookie(w, cookie, signOnWithin)
	return client.AuthCodeURL(stateOf(verifier), oidc.Nonce(stateOf(verifier)), oauth2.S256ChallengeOption(verifier)), nil
}

func (s *signOn) finish(w http.ResponseWriter, r *http.Request, client *oauth2.Config) (string, error) {
	var verifier, command string
	if cookie, err := r.Cookie(signOnCookie); err == nil {
		verifier, command, _ = strings.Cut(cookie.Value, ".")
	}
	if verifier == "" || r.FormValue("state") != stateOf(verifier) {
		return "", errors.New("this sign-on has expired or was started in another browser")
	}
	s.setCookie(w, "", -time.Second)
	if refusal := r.FormValue("error"); refusal != "" {
		return "", s.failed(r, providerError(refusal, r.FormValue("error_description")))
	}
	granted, err := client.Exchange(r.Context(), r.FormValue("code"), oauth2.VerifierOption(verifier))
	if err != nil {
		return "", s.failed(r, err)
	}
	documents, err := s.claimsOf(r.Context(), granted, stateOf(verifier))
	if err != nil {
		return "", s.failed(r, err)
	}
	subject, _ := documents[0]["sub"].(string)
	if name := s.admission.groupsClaim; isKeycloakRoles(name) && firstClaim(documents, name) == nil {
		groups := s.provider.Load().accessClaim(r.Context(), granted.AccessToken, subject, name)
		documents = append(documents, claimSet{name: groups})
	}
	log := s.log.With(zap.String("subject", fmt.Sprintf("%.255s", subject)), zap.String("remote", r.RemoteAddr))
	user, role, err := s.admission.admit(documents...)
	if err != nil {
		log.Warn("refused a sign-on", zap.Error(err))
		return "", err
	}
	log.Info("signed on", zap.String("user", user), zap.Stringer("role", role))
	token, err := s.token(user, role)
	if err == nil && commandForm.MatchString(command) {
		return "", offerToCommand(w, command, user, token)
	}
	return "/#token=" + token, err
}

// By default, Keycloak puts these claims only into the access token. Any other claim there may
// describe the user's rights in another API.
func isKeycloakRoles(claim string) bool {
	return strings.HasPrefix(claim, "realm_access.") || strings.HasPrefix(claim, "resource_access.")
}

func providerError(code, description string) error {
	if description == "" {
		return fmt.Errorf("the sign-on provider returned the error %s", quoted(code))
	}
	return fmt.Errorf("the sign-on provider returned the error %s: %.*q", quoted(code), maxReasonLength, description)
}

// failed logs and returns an error that occurred before the user was known.
func (s *signOn) failed(r *http.Request, err error) error {
	s.log.Warn("a sign-on failed", zap.String("remote", r.RemoteAddr),
		zap.String("error", fmt.Sprintf("%.*s", 2*maxReasonLength, err)))
	return err
}

// claimsOf returns the ID token's claims and, if some are missing there, the user info.
func (s *signOn) claimsOf(ctx context.Context, granted *oauth2.Token, nonce string) ([]claimSet, error) {
	provider := s.provider.Load()
	raw, _ := granted.Extra("id_token").(string)
	id, err := provider.idTokens.Verify(ctx, raw)
	if err != nil {
		return nil, err
	}
	var ofToken, ofInfo claimSet
	if id.Nonce != nonce || id.Claims(&ofToken) != nil {
		return nil, errors.New("the provider's ID token does not match this sign-on attempt")
	}
	if s.admission.isComplete(ofToken) || provider.UserInfoEndpoint() == "" {
		return []claimSet{ofToken}, nil
	}
	info, err := provider.UserInfo(ctx, oauth2.StaticTokenSource(granted))
	if err != nil {
		return nil, fmt.Errorf("cannot read the provider's user info: %w", err)
	}
	if info.Subject != id.Subject || info.Claims(&ofInfo) != nil {
		return nil, errors.New("the provider's user info does not match its ID token")
	}
	return []claimSet{ofToken, ofInfo}, nil
}

func (s *signOn) token(user string, role model.Role) (string, error) {
	wanted := TokenRequest{User: user, Role: role.String(), Issuer: s.tokens.Issuer, Audience: s.tokens.Audience, For: signedOnFor}
	return Issue(s.tokens.KeyFile, wanted, time.Now())
}

// abortKey holds the function that ends a step of a sign-on.
type abortKey struct{}

// boundedTransport fails on an answer above maxProviderBytes.
type boundedTransport struct{}

func (boundedTransport) RoundTrip(request *http.Request) (*http.Response, error) {
	response, err := http.DefaultTransport.RoundTrip(request)
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()
	body, err := io.ReadAll(io.LimitReader(response.Body, maxProviderBytes+1))
	if err != nil {
		return nil, err
	}
	if len(body) > maxProviderBytes {
		err := errors.New("the provider's answer is larger than 1 MiB")
		if abort, ok := request.Context().Value(abortKey{}).(context.CancelCauseFunc); ok {
			abort(err) // or oauth2 would send the used code again, and report only that refusal
		}
		return nil, err
	}
	bounded := *response
	bounded.Body = io.NopCloser(bytes.NewReader(body))
	return &bounded, nil
}
