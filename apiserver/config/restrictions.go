package config

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"gopkg.in/yaml.v3"
)

// writtenKeys says for each key of the file, such as "auth.issuer", whether it has a value. Config
// cannot tell a key that has lost its value, or its last entry, from one that is absent.
type writtenKeys map[string]bool

func keysIn(data []byte) (writtenKeys, error) {
	var document yaml.Node
	if err := yaml.Unmarshal(data, &document); err != nil || len(document.Content) == 0 {
		return nil, err
	}
	keys := writtenKeys{}
	for _, section := range []string{"", "auth", "auth.oidc"} {
		if err := keys.add(&document, section); err != nil {
			return nil, err
		}
	}
	return keys, nil
}

// add records the keys of one section. The decoder follows aliases and merges.
func (w writtenKeys) add(node *yaml.Node, section string) error {
	var entries map[string]yaml.Node
	for _, name := range strings.FieldsFunc(section, func(c rune) bool { return c == '.' }) {
		if err := node.Decode(&entries); err != nil {
			return err
		}
		inner := entries[name]
		node, entries = &inner, nil
	}
	if err := node.Decode(&entries); err != nil {
		return err
	}
	for name, value := range entries {
		w[strings.TrimPrefix(section+"."+name, ".")] = value.ShortTag() != "!!null" &&
			(value.Kind != yaml.ScalarNode || value.Value != "")
	}
	return nil
}

// checkSignOn refuses a key that names a restriction of single sign-on, but leaves it off.
func (w writtenKeys) checkSignOn(c *Config) error {
	oidc := c.Auth.OIDC
	if oidc.Issuer == "" {
		return nil
	}
	noGroups := oidc.UserGroups == nil && oidc.ViewerGroups == nil
	noMapping := len(oidc.UserDomains) == 0 && len(oidc.UserMap) == 0
	const groups = "name the groups to admit, or write [\"*\"] for everyone"
	const mapping = "add an entry, or remove the key to accept any name"
	for _, rule := range []struct {
		key    string
		isOff  bool
		remedy string
	}{
		{"user_groups", noGroups, groups},
		{"viewer_groups", noGroups, groups},
		{"user_domains", noMapping, mapping},
		{"user_map", noMapping, mapping},
		{"min_uid", noMapping && oidc.MinUID == nil, "give a number, or remove the key to accept UIDs from 1000 on"},
	} {
		if _, isWritten := w["auth.oidc."+rule.key]; isWritten && rule.isOff {
			return fmt.Errorf("auth.oidc.%s is empty; %s", rule.key, rule.remedy)
		}
	}
	return nil
}

// lostRestrictions refuses the other restricting keys if neither the file nor a flag gives a value.
func (w writtenKeys) lostRestrictions(c *Config) error {
	effects := map[string]string{}
	if c.Auth.KeyFile == "" {
		effects["auth"], effects["auth.key_file"] = "requests need no token", "requests need no token"
	}
	if c.Auth.Issuer == "" {
		effects["auth.issuer"] = "a token may have any issuer"
	}
	if c.Auth.Audience == "" {
		effects["auth.audience"] = "a token may have any audience"
	}
	if c.Auth.OIDC.Issuer != "" {
		effects["auth.oidc.user_claim"] = "nobody can sign on"
	}
	var lost []error
	for _, key := range slices.Sorted(maps.Keys(effects)) {
		if hasValue, isWritten := w[key]; isWritten && !hasValue {
			lost = append(lost, fmt.Errorf("%s has no value, so %s; give one", key, effects[key]))
		}
	}
	return errors.Join(lost...)
}
