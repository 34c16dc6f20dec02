package auth

import (
	"cmp"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"xce.example/apiserver/model"
	"xce.example/apiserver/outside"
)

const (
	defaultMinUID = 1000
	everyone      = "*" // in a list of groups
)

var (
	// Not only digits, which many programs take for a UID.
	unixName = regexp.MustCompile(`^[0-9]*[a-z_][a-z0-9._-]*$`)
	domain   = regexp.MustCompile(`^[a-z0-9-]+(\.[a-z0-9-]+)*$`)
)

// claimSet is one document from the provider: the ID token, or the user info.
type claimSet map[string]any

// find returns the claim of this name, or else follows the dots in the name through objects.
func (c claimSet) find(name string) any {
	if value := c[name]; value != nil {
		return value
	}
	for i, letter := range name { // a key can contain dots, too
		if inner, ok := c[name[:i]].(map[string]any); ok && letter == '.' {
			if value := claimSet(inner).find(name[i+1:]); value != nil {
				return value
			}
		}
	}
	return nil
}

// verification returns what the document says about its claim email, or nil. Microsoft Entra has a
// claim of its own for this.
func (c claimSet) verification() any {
	if verified := c["email_verified"]; verified != nil {
		return verified
	}
	return c["xms_edov"]
}

// firstClaim returns the claim from the first document that has it, or nil.
func firstClaim(documents []claimSet, name string) any {
	for _, document := range documents {
		if value := document.find(name); value != nil {
			return value
		}
	}
	return nil
}

// admission decides from the provider's claims who may sign in, under which name and in which role.
type admission struct {
	userClaim   string
	domains     []string
	names       map[string]string // by foldAddress of the claim
	mapped      map[string]bool   // the values of names
	minUID      uint32
	admins      []string
	groupsClaim string                // "": no groups are read
	roles       map[string]model.Role // the highest of each group, and of everyone
	findUser    func(name string) (outside.User, error)
}

// newAdmission checks the settings. The error says which one is wrong.
func newAdmission(settings OIDC, findUser func(string) (outside.User, error)) (*admission, error) {
	a := &admission{userClaim: settings.UserClaim, admins: settings.Admins, findUser: findUser}
	if err := errors.Join(a.setNames(settings), a.setRoles(settings)); err != nil {
		return nil, err
	}
	return a, nil
}

func (a *admission) setNames(settings OIDC) error {
	if a.userClaim == "" {
		return errors.New("auth.oidc.user_claim is required: name the provider's claim that has the " +
			"Unix user name, and that users cannot edit")
	}
	for _, name := range settings.UserDomains {
		if !domain.MatchString(lowerASCII(name)) {
			return fmt.Errorf("auth.oidc.user_domains: %q is not a domain such as example.org", name)
		}
		a.domains = append(a.domains, lowerASCII(name))
	}
	a.names, a.mapped = map[string]string{}, map[string]bool{}
	for claim, user := range settings.UserMap {
		if claim == "" || !goodName(user) || user == "root" {
			return fmt.Errorf("auth.oidc.user_map cannot map %q to %q", claim, user)
		}
		if a.names[foldAddress(claim)] != "" {
			return fmt.Errorf("auth.oidc.user_map lists %q twice", foldAddress(claim))
		}
		a.names[foldAddress(claim)], a.mapped[user] = user, true
	}
	switch {
	case settings.MinUID == nil:
		a.minUID = defaultMinUID
	case *settings.MinUID == 0:
		return errors.New("auth.oidc.min_uid must be at least 1")
	default:
		a.minUID = *settings.MinUID
	}
	return nil
}

func (a *admission) setRoles(settings OIDC) error {
	a.roles = map[string]model.Role{}
	for role, groups := range [][]string{
		model.Viewer: settings.ViewerGroups, model.User: settings.UserGroups, model.Admin: settings.AdminGroups,
	} {
		for _, group := range groups {
			if group == "" || group == everyone && model.Role(role) == model.Admin {
				return fmt.Errorf("auth.oidc.%s_groups cannot contain %q", model.Role(role), group)
			}
			if group != everyone {
				a.groupsClaim = cmp.Or(settings.GroupsClaim, "groups")
			}
			a.roles[group] = model.Role(role)
		}
	}
	if settings.GroupsClaim != "" && a.groupsClaim == "" {
		return errors.New("auth.oidc.groups_claim requires a group in admin_groups, user_groups or viewer_groups")
	}
	if settings.UserGroups == nil && settings.ViewerGroups == nil {
		return errors.New(`auth.oidc.user_groups is required: list the groups that may use the ` +
			`cluster, or write ["*"] for everyone whom the provider accepts`)
	}
	return nil
}

func (a *admission) mapsNames() bool { return len(a.domains) > 0 || len(a.names) > 0 }

func (a *admission) needsVerifiedEmail() bool { return a.userClaim == "email" }

// isComplete says whether the ID token has every claim that admit reads.
func (a *admission) isComplete(id claimSet) bool {
	return id.find(a.userClaim) != nil &&
		(a.groupsClaim == "" || id.find(a.groupsClaim) != nil) &&
		(!a.needsVerifiedEmail() || id.verification() != nil)
}

// admit returns the user's name and role. The error is for the user.
func (a *admission) admit(documents ...claimSet) (string, model.Role, error) {
	claim, _ := firstClaim(documents, a.userClaim).(string)
	if claim == "" {
		return "", 0, fmt.Errorf("the sign-on provider sent no text in the claim %s "+
			"(see auth.oidc.user_claim and auth.oidc.scopes)", a.userClaim)
	}
	if a.needsVerifiedEmail() && !isVerified(documents, claim) {
		return "", 0, fmt.Errorf("the sign-on provider has not verified the address %s", quoted(claim))
	}
	user, err := a.nameOf(claim)
	if err != nil {
		return "", 0, err
	}
	role, err := a.roleOf(user, documents)
	if err != nil {
		return "", 0, err
	}
	if err := a.checkAccount(user, role); err != nil {
		return "", 0, err
	}
	user, err = a.resolve(user)
	return user, role, err
}

// resolve returns the account's own name, which workers require. A name service such as SSSD also
// finds ann as Ann or ann@example.org.
func (a *admission) resolve(name string) (string, error) {
	account, err := a.findUser(name)
	switch {
	case err != nil || account.Name == name:
		return name, nil
	case a.mapped[account.Name] && !a.mapped[name]:
		return "", errMappedElsewhere(account.Name)
	}
	return account.Name, nil
}

func errMappedElsewhere(user string) error {
	return fmt.Errorf("auth.oidc.user_map gives the user name %s to someone else", user)
}

// isVerified accepts a verification only beside the address itself. Some providers send it as text.
func isVerified(documents []claimSet, address string) bool {
	for _, document := range documents {
		if verified := document.verification(); verified != nil && document["email"] == address {
			return verified == true || verified == "true" || verified == "1"
		}
	}
	return false
}

func (a *admission) nameOf(claim string) (string, error) {
	if user := a.names[foldAddress(claim)]; user != "" {
		return user, nil
	}
	user, allowed := claim, true
	if a.mapsNames() {
		var at string
		user, at, _ = strings.Cut(lowerASCII(claim), "@")
		if !slices.Contains(a.domains, at) {
			return "", fmt.Errorf("%s has no user name on this cluster "+
				"(see auth.oidc.user_domains and auth.oidc.user_map)", quoted(claim))
		}
		if a.mapped[user] {
			return "", errMappedElsewhere(user)
		}
		allowed = unixName.MatchString(user)
	}
	if !allowed || !goodName(user) || user == "root" {
		return "", fmt.Errorf("%s is not an allowed user name; it came from the sign-on "+
			"provider's %s claim (see auth.oidc.user_claim)", quoted(user), a.userClaim)
	}
	return user, nil
}

func (a *admission) roleOf(user string, documents []claimSet) (model.Role, error) {
	if slices.Contains(a.admins, user) {
		return model.Admin, nil
	}
	groups, err := a.groupsOf(documents)
	if err != nil {
		return 0, err
	}
	highest, admitted := a.roles[everyone]
	for _, group := range groups {
		if role, ok := a.roles[group]; ok {
			highest, admitted = max(highest, role), true
		}
	}
	if !admitted {
		return 0, fmt.Errorf("%s is not in a group that may use this cluster; the sign-on provider "+
			"named %d groups (see auth.oidc.user_groups, groups_claim and scopes)", user, len(groups))
	}
	return highest, nil
}

// groupsOf takes a missing claim for no groups, because providers leave out an empty list.
func (a *admission) groupsOf(documents []claimSet) ([]string, error) {
	if a.groupsClaim == "" {
		return nil, nil
	}
	value := firstClaim(documents, a.groupsClaim)
	if value == nil {
		if firstClaim(documents, "_claim_names."+a.groupsClaim) != nil {
			return nil, fmt.Errorf("the sign-on provider sent a link instead of the claim %s; "+
				"configure it to send only the groups that this cluster uses", a.groupsClaim)
		}
		return nil, nil
	}
	list, isList := value.([]any)
	if !isList {
		list = []any{value}
	}
	groups := make([]string, len(list))
	for i, each := range list {
		var isText bool
		if groups[i], isText = each.(string); !isText {
			return nil, fmt.Errorf("the sign-on provider's %s claim is not a list of names", a.groupsClaim)
		}
	}
	return groups, nil
}

// checkAccount refuses root under another name, and system accounts.
func (a *admission) checkAccount(name string, role model.Role) error {
	user, err := a.findUser(name)
	switch {
	case err == nil && user.UID == 0:
		return fmt.Errorf("%s has UID 0, and root cannot sign in", name)
	case errors.Is(err, outside.ErrNoAnswer):
		return err
	case err != nil && role == model.Viewer:
		return nil
	case err != nil:
		return fmt.Errorf("user %s does not exist on the API server's host", name)
	case user.UID < a.minUID || user.UID == model.NobodyID || user.GID == 0:
		return fmt.Errorf("%s is a system account, with UID %d and GID %d (see auth.oidc.min_uid)",
			name, user.UID, user.GID)
	}
	return nil
}

// foldAddress ignores the case of an address. Other claims, such as sub, are case-sensitive.
func foldAddress(claim string) string {
	if strings.Contains(claim, "@") {
		return lowerASCII(claim)
	}
	return claim
}

// lowerASCII differs from strings.ToLower, which turns the Kelvin sign into a k.
func lowerASCII(text string) string {
	return strings.Map(func(c rune) rune {
		if 'A' <= c && c <= 'Z' {
			return c - 'A' + 'a'
		}
		return c
	}, text)
}

// quoted shortens a claim for a message.
func quoted(claim string) string {
	const maxBytes = 100
	if len(claim) > maxBytes {
		return fmt.Sprintf("%q...", claim[:maxBytes])
	}
	return fmt.Sprintf("%q", claim)
}
