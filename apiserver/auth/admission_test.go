package auth

import (
	"cmp"
	"encoding/json"
	"errors"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"gopkg.in/yaml.v3"

	"xce.example/apiserver/outside"
)

func findTestUser(name string) (outside.User, error) {
	if name == "slow" {
		return outside.User{}, outside.ErrNoAnswer
	}
	name = strings.TrimSuffix(name, ".alias")
	ids, ok := map[string][2]uint32{"ann": {1000, 100}, "bob": {1001, 100}, "kim": {1002, 100}, "toor": {0, 100},
		"slurm": {999, 999}, "nobody": {65534, 65534}, "wheel": {1003, 0}}[name]
	if !ok {
		return outside.User{}, errors.New("unknown user")
	}
	return outside.User{Name: name, UID: ids[0], GID: ids[1]}, nil
}

func settingsOf(t *testing.T, text string) (settings OIDC) {
	decoder := yaml.NewDecoder(strings.NewReader("{" + text + "}"))
	decoder.KnownFields(true)
	require.NoError(t, decoder.Decode(&settings))
	return settings
}

// admitting adds the required settings that the text lacks.
func admitting(t *testing.T, text string) OIDC {
	settings := settingsOf(t, text)
	settings.UserClaim = cmp.Or(settings.UserClaim, "preferred_username")
	if settings.UserGroups == nil && settings.ViewerGroups == nil {
		settings.UserGroups = []string{everyone}
	}
	return settings
}

// expectOutcomes maps claims in JSON, with | before those of the user info, to "USER as ROLE" or to
// a part of the refusal.
func expectOutcomes(t *testing.T, settings string, cases map[string]string) {
	t.Helper()
	a, err := newAdmission(admitting(t, settings), findTestUser)
	require.NoError(t, err)
	for text, want := range cases {
		var documents []claimSet
		for _, part := range strings.Split(text, "|") {
			var document claimSet
			require.NoError(t, json.Unmarshal([]byte("{"+part+"}"), &document))
			documents = append(documents, document)
		}
		if user, role, err := a.admit(documents...); err != nil {
			assert.ErrorContains(t, err, want, text)
		} else {
			assert.Equal(t, want, user+" as "+role.String(), text)
		}
	}
}

func TestWithoutMappingOrGroupsTheClaimIsTheName(t *testing.T) {
	expectOutcomes(t, "admins: [bob, toor]", map[string]string{
		`"preferred_username": "ann", "groups": 7`: "ann as user",
		`"preferred_username": "bob"`:              "bob as admin",
		`"preferred_username": "Ann@example.org"`:  "does not exist",
		`"preferred_username": "slurm"`:            "is a system account",
		`"preferred_username": "slow"`:             "is not responding",
		`"preferred_username": "root"`:             "not an allowed user name",
		`"preferred_username": "toor"`:             "has UID 0",
		`"preferred_username": ["ann"]`:            "no text in the claim",
		`"name": "ann"`:                            "no text in the claim",
	})
	expectOutcomes(t, "user_claim: email", map[string]string{
		`"email": "ann.alias", "email_verified": true`: "ann as user",
		`"email": "ann.alias"`:                         "has not verified",
	})
}

func TestAnAliasSignsOnUnderTheNameOfItsAccount(t *testing.T) {
	expectOutcomes(t, "admins: [bob.alias]", map[string]string{
		`"preferred_username": "ann.alias"`:  "ann as user",
		`"preferred_username": "bob.alias"`:  "bob as admin",
		`"preferred_username": "toor.alias"`: "has UID 0",
	})
	expectOutcomes(t, "user_claim: sub, user_domains: [example.org], user_map: {b: bob, k: kim.alias}", map[string]string{
		`"sub": "k"`:                     "kim as user",
		`"sub": "bob.alias@example.org"`: "to someone else",
	})
}

func TestOnlyAddressesInTheListedDomainsGetANameOfTheirOwn(t *testing.T) {
	cases := map[string]string{}
	for address, want := range map[string]string{
		"ann@example.org":               "ann as user",
		"ANN@EXAMPLE.org":               "ann as user",
		"ann":                           "has no user name",
		"ann@":                          "has no user name",
		"ann@sub.example.org":           "has no user name",
		"ann@notexample.org":            "has no user name",
		"ann@example.org.other.example": "has no user name",
		"ann@other.example@example.org": "has no user name",
		"ann@example.org@other.example": "has no user name",
		"@example.org":                  "not an allowed user name",
		"ann+x@example.org":             "not an allowed user name",
		"-ann@example.org":              "not an allowed user name",
		"1000@example.org":              "not an allowed user name",
		"\u212aim@example.org":          "not an allowed user name",
		"Root@example.org":              "not an allowed user name",
		"toor@example.org":              "has UID 0",
		"slurm@example.org":             "is a system account",
		"nobody@example.org":            "is a system account",
		"wheel@example.org":             "is a system account",
		"eve@example.org":               "does not exist",
		"slow@example.org":              "is not responding",
	} {
		cases[`"upn": "`+address+`"`] = want
	}
	expectOutcomes(t, "user_claim: upn, user_domains: [Example.org]", cases)
}

func TestTheMapComesFirstAndReservesItsNames(t *testing.T) {
	expectOutcomes(t, "user_claim: sub, user_domains: [example.org], "+
		"user_map: {Kim@example.org: bob, aB3: ann, svc: slurm}", map[string]string{
		`"sub": "kIM@example.org"`: "bob as user",
		`"sub": "bob@example.org"`: "to someone else",
		`"sub": "aB3"`:             "ann as user",
		`"sub": "ab3"`:             "has no user name",
		`"sub": "svc"`:             "is a system account",
	})
	expectOutcomes(t, "user_claim: sub, user_map: {svc: slurm}, min_uid: 999", map[string]string{
		`"sub": "svc"`: "slurm as user",
		`"sub": "ann"`: "has no user name",
	})
	expectOutcomes(t, "user_claim: sub, min_uid: 1000", map[string]string{`"sub": "slurm"`: "is a system account"})
}

func TestAMappedEmailMustBeVerified(t *testing.T) {
	const ann, verified = `"email": "ann@example.org"`, `, "email_verified": true`
	expectOutcomes(t, "user_claim: email, user_domains: [example.org]", map[string]string{
		ann + verified:                      "ann as user",
		ann + `, "email_verified": "true"`:  "ann as user",
		ann + "|" + ann + verified:          "ann as user",
		ann:                                 "has not verified",
		ann + `, "email_verified": false`:   "has not verified",
		ann + `, "email_verified": "false"`: "has not verified",
		ann + `, "email_verified": [true]`:  "has not verified",
		`"email_verified": true|` + ann:     "has not verified",

		ann + `|"email": "eve@example.org"` + verified: "has not verified",
	})
}

func TestTheHighestRoleOfTheGroupsCounts(t *testing.T) {
	const ann = `"sub": "ann", `
	expectOutcomes(t, "user_claim: sub, min_uid: 1000, admins: [bob], "+
		"admin_groups: [ops], user_groups: [hpc, ops], viewer_groups: [staff]", map[string]string{
		ann + `"groups": ["staff"]`:               "ann as viewer",
		ann + `"groups": ["hpc", "staff"]`:        "ann as user",
		ann + `"groups": ["staff", "ops", "hpc"]`: "ann as admin",
		ann + `"groups": "hpc"`:                   "ann as user",
		ann + `"groups": [] | "groups": ["ops"]`:  "not in a group",
		ann + `"groups": ["HPC", "*", "hpc ops"]`: "not in a group",
		ann + `"groups": ["ops", 1]`:              "not a list of names",
		ann + `"groups": {"ops": true}`:           "not a list of names",
		ann + `"_claim_names": {"groups": "src"}`: "sent a link",
		`"sub": "ann"`:                            "not in a group",
		`"sub": "ann" | "groups": ["hpc"]`:        "ann as user",
		`"sub": "bob"`:                            "bob as admin",
		`"sub": "dean", "groups": ["staff"]`:      "dean as viewer",
		`"sub": "slurm", "groups": ["staff"]`:     "is a system account",
	})
}

func TestTheRoleOfUsersInNoListedGroup(t *testing.T) {
	for settings, want := range map[string]string{
		"admin_groups: [ops], user_groups: ['*']":  "ann as user",
		"user_groups: [hpc], viewer_groups: ['*']": "ann as viewer",
		"viewer_groups: [staff]":                   "not in a group",
		"user_groups: []":                          "not in a group",
	} {
		expectOutcomes(t, settings, map[string]string{`"preferred_username": "ann", "groups": ["guests"]`: want})
	}
}

func TestAClaimsNameMayHaveDots(t *testing.T) {
	expectOutcomes(t, "user_claim: 'https://example.org/login', groups_claim: realm_access.roles, user_groups: [hpc]",
		map[string]string{`"https://example.org/login": "ann", "realm_access": {"roles": ["hpc"]}`: "ann as user"})
}

// The claims have the forms that these providers document. The settings are the manual's.
func TestTheClaimsOfCommonProviders(t *testing.T) {
	const mapped, ann = "user_claim: email, user_domains: [example.org]", `"email": "ann@example.org", `
	t.Run("Google", func(t *testing.T) {
		expectOutcomes(t, mapped+", groups_claim: hd, user_groups: [example.org]", map[string]string{
			ann + `"email_verified": true, "hd": "example.org"`:   "ann as user",
			ann + `"email_verified": true, "hd": "other.example"`: "not in a group",
			ann + `"email_verified": true`:                        "not in a group", // a private account
		})
	})
	t.Run("Entra", func(t *testing.T) {
		expectOutcomes(t, mapped, map[string]string{
			ann + `"xms_edov": true`:                          "ann as user",
			ann + `"xms_edov": "1"`:                           "ann as user",
			ann + `"xms_edov": false`:                         "has not verified",
			ann + `"xms_edov": "0"`:                           "has not verified",
			ann + `"xms_edov": true, "email_verified": false`: "has not verified",
			ann + `"tid": "7"`:                                "has not verified",
		})
	})
	t.Run("Keycloak", func(t *testing.T) {
		const roles = `"preferred_username": "ann", "resource_access": `
		expectOutcomes(t, "groups_claim: resource_access.xce.example.org.roles, user_groups: [hpc]", map[string]string{
			roles + `{"xce.example.org": {"roles": ["hpc"]}}`:                       "ann as user",
			roles + `{"xce": {"roles": []}, "xce.example.org": {"roles": ["hpc"]}}`: "ann as user",
			roles + `{"xce": {"roles": ["hpc"]}}`:                                   "not in a group",
		})
	})
}

func TestInvalidSignOnSettingsAreRefused(t *testing.T) {
	for settings, want := range map[string]string{
		"user_domains: ['@example.org']":     "user_domains",
		"user_domains: ['*.example.org']":    "user_domains",
		"user_domains: ['']":                 "user_domains",
		"user_map: {ann@example.org: root}":  "cannot map",
		"user_map: {ann@example.org: ''}":    "cannot map",
		"user_map: {a@b.c: ann, A@b.c: bob}": "twice",
		"min_uid: 0":                         "min_uid",
		"admin_groups: ['*']":                "admin_groups",
		"user_groups: ['']":                  "user_groups",
		"groups_claim: roles":                "groups_claim requires",
	} {
		_, err := newAdmission(admitting(t, settings), findTestUser)
		assert.ErrorContains(t, err, want, settings)
	}
	_, err := newAdmission(settingsOf(t, "admin_groups: [ops]"), findTestUser)
	assert.ErrorContains(t, err, "user_claim is required")
	assert.ErrorContains(t, err, "user_groups is required")
	_, err = scopesOf(settingsOf(t, "scopes: [profile email]"))
	assert.ErrorContains(t, err, "invalid scope")
}

func TestOpenIDIsAlwaysRequested(t *testing.T) {
	for settings, want := range map[string]string{
		"": "openid profile", "scopes: []": "openid", "scopes: [email, openid, email]": "openid email",
	} {
		scopes, err := scopesOf(settingsOf(t, settings))
		require.NoError(t, err)
		assert.Equal(t, want, strings.Join(scopes, " "))
	}
}
