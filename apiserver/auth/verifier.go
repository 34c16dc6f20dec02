package auth

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"regexp"
	"strings"
	"time"
	"unicode"

	"github.com/golang-jwt/jwt/v5"
	"go.uber.org/zap"

	"xce.example/apiserver/model"
	"xce.example/apiserver/outside"
)

const (
	maxTokenBytes = 8 << 10
	tokenIDBytes  = 8
	tokenNameRule = "at most 64 ASCII letters, digits and ._-"
	userNameRule  = "a user name of 1 to 63 characters, without spaces"
)

// The controllers have the same rule, in controller/state/operations/site/tokens.cc.
var tokenName = regexp.MustCompile(`^[A-Za-z0-9._-]{0,64}$`)

// Claims of a token, beside the registered ones: sub is the user's name.
type Claims struct {
	Role string  `json:"xce_role"`
	Name string  `json:"xce_name,omitempty"`
	UID  *uint32 `json:"xce_uid,omitempty"`
	GID  *uint32 `json:"xce_gid,omitempty"`
	jwt.RegisteredClaims

	// Slurm's names for the user. Another issuer's tokens may have other types here.
	SlurmUser any `json:"sun,omitempty"`
	Username  any `json:"username,omitempty"`
}

// slurmUser returns the user of a token in Slurm's form, which has no role, or "".
func (c *Claims) slurmUser() string {
	if c.Role != "" {
		return ""
	}
	sun, _ := c.SlurmUser.(string)
	username, _ := c.Username.(string)
	return cmp.Or(sun, username)
}

// Options of a Verifier.
type Options struct {
	KeyFile  string
	Issuer   string // of tokens; "": any
	Audience string // of tokens; "": any

	SlurmTokens bool // accept tokens in Slurm's form, with the role user
}

// Verifier checks bearer tokens. Safe for all goroutines. The key file is read again when it has changed.
type Verifier struct {
	options Options
	now     func() time.Time
	users   *outside.Users
	keys    *outside.File[*keySet]
}

// NewVerifier reads the key file. The error names the file and says what is wrong with it.
func NewVerifier(options Options, log *zap.Logger) (*Verifier, error) {
	load := func() (*keySet, error) { return loadKeys(options.KeyFile) }
	told := func(err error) {
		if err != nil {
			log.Error("cannot reload the key file; still using the previous keys", zap.Error(err))
		} else {
			log.Info("the key file was reloaded", zap.String("file", options.KeyFile))
		}
	}
	keys, err := outside.NewFile(load, told, options.KeyFile)
	if err != nil {
		return nil, err
	}
	return &Verifier{options: options, now: time.Now, users: outside.ThisHost, keys: keys}, nil
}

func loadKeys(path string) (*keySet, error) {
	data, err := readKeyFile(path)
	if err != nil {
		return nil, fmt.Errorf("--auth-key: %w", err)
	}
	keys, err := parseKeys(data)
	if err != nil {
		return nil, fmt.Errorf("--auth-key %s: %w", path, err)
	}
	return keys, nil
}

// Verify says whose a token is. The error is for the sender and never repeats the token.
func (v *Verifier) Verify(token string) (*model.Person, error) {
	if len(token) > maxTokenBytes {
		return nil, fmt.Errorf("the token is too long: the limit is %d bytes", maxTokenBytes)
	}
	keys := v.keys.Get()
	options := []jwt.ParserOption{jwt.WithValidMethods(keys.methods), jwt.WithExpirationRequired(), jwt.WithIssuedAt(), jwt.WithLeeway(model.ClockLeeway), jwt.WithTimeFunc(v.now)}
	if v.options.Issuer != "" {
		options = append(options, jwt.WithIssuer(v.options.Issuer))
	}
	if v.options.Audience != "" {
		options = append(options, jwt.WithAudience(v.options.Audience))
	}
	claims := &Claims{}
	_, err := jwt.ParseWithClaims(token, claims, func(token *jwt.Token) (any, error) {
		return jwt.VerificationKeySet{Keys: keys.byMethod[token.Method.Alg()]}, nil
	}, options...)
	if err != nil {
		return nil, errors.New(explain(err))
	}
	if !tokenName.MatchString(claims.Name) {
		return nil, errors.New("the token's xce_name must have " + tokenNameRule)
	}
	if name := claims.slurmUser(); name != "" {
		if claims.Subject, err = v.accountOfSlurmUser(name); err != nil {
			return nil, err
		}
		claims.Role = model.User.String()
	}
	person, err := v.person(claims)
	if err == nil {
		person.Token = describe(token, claims)
	}
	return person, err
}

// accountOfSlurmUser resolves an alias. Revocations are stored by the result, so it never guesses.
func (v *Verifier) accountOfSlurmUser(name string) (string, error) {
	if !v.options.SlurmTokens {
		return "", errors.New("the token has no xce_role; an administrator can allow tokens in " +
			"Slurm's form with auth.slurm_tokens")
	}
	if !goodName(name) {
		return "", errors.New("the token's sun or username claim must be " + userNameRule)
	}
	account, err := v.users.Find(name)
	switch {
	case errors.Is(err, outside.ErrNoAnswer):
		return "", err
	case err != nil:
		return "", fmt.Errorf("user %q does not exist on the API server's host", name)
	}
	return account.Name, nil
}

// describe leaves the signature out of the ID, because a token can have several valid ones.
func describe(token string, claims *Claims) model.Token {
	sum := sha256.Sum256([]byte(token[:strings.LastIndexByte(token, '.')]))
	out := model.Token{ID: hex.EncodeToString(sum[:tokenIDBytes]), Name: claims.Name,
		Expires: claims.ExpiresAt.Time}
	if claims.IssuedAt != nil {
		out.Issued = claims.IssuedAt.Time
	}
	return out
}

func explain(err error) string {
	switch {
	case errors.Is(err, jwt.ErrTokenExpired):
		return "the token has expired: get a new one"
	case errors.Is(err, jwt.ErrTokenNotValidYet), errors.Is(err, jwt.ErrTokenUsedBeforeIssued):
		return "the token is not valid yet; check that the clocks of the issuer and this " +
			"server agree"
	case errors.Is(err, jwt.ErrTokenInvalidIssuer):
		return "the token is from an issuer that this server does not trust"
	case errors.Is(err, jwt.ErrTokenInvalidAudience):
		return "the token is for another service: its aud claim does not match --auth-audience"
	case errors.Is(err, jwt.ErrTokenRequiredClaimMissing):
		return "the token lacks a claim that this server requires (exp, iss or aud)"
	case errors.Is(err, jwt.ErrTokenMalformed):
		return "the token is not a JWT"
	}
	return "the token is not signed by a key that this server trusts"
}

func (v *Verifier) person(claims *Claims) (*model.Person, error) {
	person := &model.Person{User: claims.Subject, Role: -1, UID: model.NobodyID, GID: model.NobodyID}
	for i, name := range model.RoleNames {
		if claims.Role == name {
			person.Role = model.Role(i)
		}
	}
	if person.Role < 0 {
		return nil, fmt.Errorf("the token's xce_role is %q; it must be viewer, user or admin", claims.Role)
	}
	if !goodName(person.User) {
		return nil, errors.New("the token's sub claim must be " + userNameRule)
	}
	switch {
	case claims.UID != nil && claims.GID != nil:
		person.UID, person.GID, person.IDsKnown = *claims.UID, *claims.GID, true
	case claims.UID != nil || claims.GID != nil:
		return nil, errors.New("the token must contain both xce_uid and xce_gid, or neither")
	case person.Role > model.Viewer:
		found, err := v.users.Find(person.User)
		if err == nil {
			person.UID, person.GID, person.IDsKnown = found.UID, found.GID, true
		}
		person.IDsLate = errors.Is(err, outside.ErrNoAnswer)
	}
	if person.Role < model.Admin && (person.IDsKnown && (person.UID == 0 || person.GID == 0) || person.User == "root") {
		return nil, errors.New("the token is for root (or UID or GID 0), so it must have xce_role set to admin")
	}
	return person, nil
}

func goodName(name string) bool {
	if name == "" || len(name) > 63 {
		return false
	}
	for _, c := range name {
		if unicode.IsSpace(c) || unicode.IsControl(c) {
			return false
		}
	}
	return true
}
