package api

import (
	"cmp"
	"context"
	"net/http"

	"github.com/danielgtaylor/huma/v2"

	"xce.example/apiserver/model"
)

type listTokensInput struct {
	User string `query:"user" maxLength:"63" doc:"default: the caller. Administrators can specify another user, or * for all users"`
}

// TokensOf names the user whose tokens are revoked.
type TokensOf struct {
	Once
	User string `query:"user" maxLength:"63" doc:"default: the caller. Administrators can specify another user"`
}

type revokeTokenInput struct {
	TokensOf
	ID string `path:"id" maxLength:"64" doc:"a token's ID, or a name that selects all tokens with it"`
}

func (s *Server) registerTokens(api huma.API) {
	op := func(id, method, path, summary string, need access) huma.Operation {
		return operation(id, method, "/api/v1/tokens"+path, summary, "access", need, http.StatusOK)
	}
	list := op("list-tokens", http.MethodGet, "", "List the tokens that have not expired", looks)
	huma.Register(api, shows(list, listOf("tokens", "Token")),
		func(ctx context.Context, in *listTokensInput) (*plain, error) {
			return s.pass(ctx, "tokenlist", object{"user": cmp.Or(in.User, model.PersonOf(ctx).User)})
		})
	one := op("revoke-token", http.MethodDelete, "/{id}", "Revoke a token", looks)
	one.Description = "A viewer token can revoke only itself."
	huma.Register(api, one,
		func(ctx context.Context, in *revokeTokenInput) (*saidOutput, error) {
			isOwn := in.ID == model.PersonOf(ctx).Token.ID && in.User == ""
			if p := s.lacks(ctx, changing); p != nil && !isOwn {
				return nil, p
			}
			return s.revoke(ctx, &in.TokensOf, "revoke", in.ID)
		})
	all := op("revoke-tokens", http.MethodDelete, "", "Revoke all tokens of a user", changing)
	all.Description = "This includes tokens that are not listed, and the one in this request."
	huma.Register(api, all, func(ctx context.Context, in *TokensOf) (*saidOutput, error) {
		return s.revoke(ctx, in, "revoke_all", "")
	})
}

func (s *Server) revoke(ctx context.Context, in *TokensOf, action, id string) (*saidOutput, error) {
	user := cmp.Or(in.User, model.PersonOf(ctx).User)
	if user == "*" {
		return nil, problemOf(ctx, model.Invalid("user must be one user's name"), true)
	}
	defer s.rights.expire(user)
	// A repetition could revoke tokens that were issued in between.
	return s.change(ctx, &in.Once, write{"tokenctrl", object{"action": action, "user": user, "id": id},
		said{Name: user, Action: action}, true})
}
