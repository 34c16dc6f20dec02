package api

import (
	"regexp"
	"strings"
	"time"

	"xce.example/apiserver/model"
)

// momentOf reads a time as the command line does, but in UTC unless the text has a time zone. It
// returns the time in RFC 3339, or "" for an empty text. name is the parameter, for the error.
func momentOf(name, text string) (string, error) {
	if text == "" {
		return "", nil
	}
	if at, ok := parseMoment(text, time.Now().UTC()); ok {
		return at.Format(time.RFC3339Nano), nil
	}
	return "", model.Invalid("%s=%s: expected a time such as 2026-01-31T08:00:00Z, a date, today, "+
		"yesterday, or an age such as 24h or 7d", name, text)
}

func parseMoment(text string, now time.Time) (time.Time, bool) {
	today := now.Truncate(24 * time.Hour)
	switch text {
	case "now":
		return now, true
	case "today":
		return today, true
	case "yesterday":
		return today.AddDate(0, 0, -1), true
	}
	if age, ok := parseAge(text); ok {
		return time.UnixMilli(max(1, now.Add(-age).UnixMilli())).UTC(), true // 0 would be no bound
	}
	for _, layout := range []string{"15:04", time.TimeOnly} {
		if at, err := time.Parse(layout, text); err == nil {
			return today.Add(at.Sub(at.Truncate(24 * time.Hour))), true
		}
	}
	text = strings.Replace(text, " ", "T", 1)
	for _, layout := range []string{time.DateOnly, "2006-01-02T15:04", "2006-01-02T15:04:05"} {
		for _, zone := range []string{"", "Z07:00"} {
			if at, err := time.Parse(layout+zone, text); err == nil {
				return at, at.UnixMilli() > 0
			}
		}
	}
	return time.Time{}, false
}

var ageInDays = regexp.MustCompile(`^(\d{1,5}(?:\.\d+)?)d(\d.*)?$`)

// parseAge reads a duration of Go, which may begin with days: "90m", "7d", "1d12h".
func parseAge(text string) (time.Duration, bool) {
	var days time.Duration
	if parts := ageInDays.FindStringSubmatch(text); parts != nil {
		hours, _ := time.ParseDuration(parts[1] + "h") // the pattern allows only valid numbers
		days = 24 * hours
		if text = parts[2]; text == "" {
			return days, true
		}
	}
	rest, err := time.ParseDuration(text)
	return days + rest, err == nil && rest >= 0 && days+rest >= 0
}
