package main

import (
	"errors"
	"flag"
	"fmt"
	"io"
	"time"

	"xce.example/apiserver/auth"
	"xce.example/apiserver/config"
)

const tokenHelp = `xce_apiserver token: prints a bearer token for the REST interface.

  --key FILE       signing key: a secret, or a private key in PEM (RSA, EC, Ed25519);
                   other users must not be able to read it
  --user NAME      user that the token identifies
  --role ROLE      viewer (read-only), user (the user's own rights) or admin (full access)
  --name NAME      name in the list of tokens: at most 64 letters, digits and ._-
  --hours N        validity in hours (default 12)
  --uid N --gid N  the user's UID and GID, if the API server's host does not know the user
  --issuer NAME    value of the iss claim, to match the server's --auth-issuer
  --audience NAME  value of the aud claim, to match the server's --auth-audience

Example:
  openssl rand -base64 48 > token.key && chmod 600 token.key
  xce_apiserver --auth-key token.key &
  TOKEN=$(xce_apiserver token --key token.key --user "$USER" --role user)
  curl -s -H "Authorization: Bearer $TOKEN" http://127.0.0.1:9980/api/v1/jobs
`

// issueToken prints a token. The key is read from its file only.
func issueToken(args []string, out io.Writer) error {
	flags := flag.NewFlagSet("token", flag.ContinueOnError)
	var wanted auth.TokenRequest
	key := flags.String("key", "", "")
	hours := flags.Float64("hours", 12, "")
	uid, gid := flags.Int64("uid", -1, ""), flags.Int64("gid", -1, "")
	flags.StringVar(&wanted.User, "user", "", "")
	flags.StringVar(&wanted.Role, "role", "", "")
	flags.StringVar(&wanted.Name, "name", "", "")
	flags.StringVar(&wanted.Issuer, "issuer", "", "")
	flags.StringVar(&wanted.Audience, "audience", "", "")
	switch err := config.ParseFlags(flags, args); {
	case errors.Is(err, flag.ErrHelp):
		fmt.Fprint(out, tokenHelp)
		return nil
	case err != nil:
		return fmt.Errorf("%w; xce_apiserver token --help lists the flags", err)
	case *key == "":
		return errors.New("token: --key FILE, --user NAME and --role ROLE are required; " +
			"xce_apiserver token --help lists the flags")
	}
	for number, to := range map[*int64]**uint32{uid: &wanted.UID, gid: &wanted.GID} {
		if *number > 1<<32-1 {
			return errors.New("--uid and --gid must be below 4294967296")
		}
		if *number >= 0 {
			value := uint32(*number)
			*to = &value
		}
	}
	wanted.For = time.Duration(*hours * float64(time.Hour))
	token, err := auth.Issue(*key, wanted, time.Now())
	if err != nil {
		return err
	}
	fmt.Fprintln(out, token)
	return nil
}
