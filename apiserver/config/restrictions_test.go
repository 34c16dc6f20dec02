package config

import (
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

const signOn = "auth:\n  key_file: k\n  oidc:\n    issuer: https://login.example.org\n"

// keysOf returns all keys of a section, and of those within it.
func keysOf(section reflect.Type, prefix string) (keys []string) {
	for _, field := range reflect.VisibleFields(section) {
		if name := field.Tag.Get("yaml"); name != "" && name != "-" {
			keys = append(keys, prefix+name)
			if field.Type.Kind() == reflect.Struct {
				keys = append(keys, keysOf(field.Type, prefix+name+".")...)
			}
		}
	}
	return keys
}

// fileWith has one key with this value. For a key of single sign-on, it also turns that on.
func fileWith(key, value string) string {
	if name, ok := strings.CutPrefix(key, "auth.oidc."); ok && name != "issuer" {
		return signOn + "    " + name + ": " + value + "\n"
	}
	var lines []string
	for depth, name := range strings.Split(key, ".") {
		lines = append(lines, strings.Repeat("  ", depth)+name+":")
	}
	return strings.Join(lines, "\n") + " " + value + "\n"
}

// A new key fails this test until it has a rule, or is listed as harmless.
func TestNoKeyLosesItsRestrictionSilently(t *testing.T) {
	refused := strings.Fields("user_groups viewer_groups user_domains user_map min_uid")
	lost := strings.Fields("auth auth.key_file auth.issuer auth.audience user_claim")
	// Without a value, these grant nothing, keep a default limit, or stop the server from working.
	harmless := strings.Fields(`listen log_level controller_metrics exit_if_unreachable data_dir
		https limits backend auth.portals auth.oidc issuer client_id client_secret_file public_url
		scopes admins admin_groups groups_claim auth.slurm_tokens service_domain`)
	for _, key := range keysOf(reflect.TypeFor[Config](), "") {
		name := strings.TrimPrefix(key, "auth.oidc.")
		section, _, _ := strings.Cut(key, ".")
		for _, nothing := range []string{"", "\n      # - hpc", "null", "~"} {
			path := file(t, fileWith(key, nothing))
			_, err := load("--config", path)
			_, checkErr := load("--check-config", "--config", path)
			assert.Equal(t, err, checkErr, key)
			switch {
			case slices.Contains(refused, name):
				assert.ErrorContains(t, err, key+" is empty")
			case slices.Contains(lost, name):
				assert.ErrorContains(t, err, key+" has no value")
			default:
				require.NoError(t, err, key)
				assert.True(t, slices.Contains(harmless, name) || slices.Contains(harmless, section), key)
			}
		}
	}
}

func TestAnEmptyKeyIsRefusedOnlyIfItWouldAdmitMore(t *testing.T) {
	for settings, refusal := range map[string]string{
		"user_domains: []":                               "user_domains is empty",
		"user_domains: [~]":                              "user_domains is empty",
		"user_map: {}":                                   "user_map is empty",
		"<<: {user_groups: }":                            "user_groups is empty",
		"admins: &none\nviewer_groups: *none":            "viewer_groups is empty",
		"user_groups: []":                                "",
		"user_groups:\nviewer_groups: [staff]":           "",
		"user_domains: [a.org]\nuser_map: {}\nmin_uid: ": "",
	} {
		_, err := load("--config", file(t, signOn+"    "+strings.ReplaceAll(settings, "\n", "\n    ")))
		if refusal == "" {
			assert.NoError(t, err, settings)
		} else {
			assert.ErrorContains(t, err, refusal, settings)
		}
	}
	_, err := load("--auth-key=k", "--config", file(t, "auth: {key_file: , oidc: {user_groups: }}"))
	require.NoError(t, err, "single sign-on is off, and the flag gives the key")
	_, err = load("--config", file(t, `auth: {key_file: k, audience: ""}`))
	assert.ErrorContains(t, err, "auth.audience has no value")
}
