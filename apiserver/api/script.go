package api

import (
	"regexp"
	"strings"
)

var directiveLine = regexp.MustCompile(`(?m)^#(SBATCH|XCE)[ \t]`)

// directivesNotice reports that the script has option lines, which only the commands and the
// dashboard read. It is empty if there are none.
func directivesNotice(script string) string {
	found := directiveLine.FindStringSubmatch(script)
	if found == nil {
		return ""
	}
	command := map[string]string{"SBATCH": "sbatch", "XCE": "xce submit"}[found[1]]
	return "the script's #" + found[1] + " lines are ignored; set those options as fields of the " +
		"request, or submit the script with " + command
}

// convertScript undoes what editors on Windows do to a script, as frontend/text/script.h does for the commands. The notice for the user is empty if
// nothing changed.
func convertScript(script string) (converted, notice string) {
	if strings.ContainsRune(script, 0) {
		return script, ""
	}
	var found []string
	script, mark := strings.CutPrefix(script, "\ufeff")
	if mark {
		found = append(found, "a byte order mark")
	}
	first, _, _ := strings.Cut(script, "\n")
	windowsLines := strings.Count(script, "\r\n")
	if windowsLines > 0 && (strings.HasSuffix(first, "\r") || 2*windowsLines >= strings.Count(script, "\n")) {
		script = strings.ReplaceAll(script, "\r\n", "\n")
		found = append(found, "Windows line endings")
	}
	if len(found) == 0 {
		return script, ""
	}
	return script, "the script has " + strings.Join(found, " and ") + "; the job runs a converted copy"
}
