package auth

import (
	"os/user"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"xce.example/apiserver/outside"
)

func TestTokensInSlurmsFormNeedTheSettingAndHaveTheRoleUser(t *testing.T) {
	off, on := newVerifier(t, Options{}), newVerifier(t, Options{SlurmTokens: true})
	on.users = outside.NewUsers(func(name string) (*user.User, error) { return lookup(strings.ToLower(name)) })
	outcome := func(v *Verifier, role string, sun, username any) string {
		c := claims("opaque", role)
		c.SlurmUser, c.Username = sun, username
		person, err := v.Verify(sign(t, c))
		if err != nil {
			return err.Error()
		}
		return person.User + " as " + person.Role.String()
	}
	require.Contains(t, outcome(off, "", "ann", nil), "auth.slurm_tokens")
	require.Equal(t, "ann as user", outcome(on, "", "ann", "root"))
	require.Equal(t, "ann as user", outcome(on, "", nil, "Ann"))
	require.Equal(t, "opaque as viewer", outcome(on, "viewer", "ann", 7))
	require.Contains(t, outcome(on, "", nil, nil), "xce_role")
	require.Contains(t, outcome(on, "", "root", nil), "is for root")
	require.Contains(t, outcome(on, "", "a b", nil), "without spaces")
	require.Contains(t, outcome(on, "", "stranger", nil), "does not exist")
}
