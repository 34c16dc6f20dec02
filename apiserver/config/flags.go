package config

import (
	"flag"
	"fmt"
	"reflect"
	"strings"
)

// ParseFlags sets flags as flags.Parse does, whose errors have no types and name flags with one
// dash. It refuses arguments that are not flags, and returns flag.ErrHelp for --help.
func ParseFlags(flags *flag.FlagSet, args []string) error {
	for len(args) > 0 {
		word := args[0]
		args = args[1:]
		if word == "--" && len(args) == 0 {
			return nil
		} else if word == "--" {
			return fmt.Errorf("unexpected argument %q", args[0])
		} else if len(word) < 2 || word[0] != '-' {
			return fmt.Errorf("unexpected argument %q", word)
		}
		name, value, hasValue := strings.Cut(strings.TrimPrefix(word[1:], "-"), "=")
		known := flags.Lookup(name)
		switch {
		case known == nil && (name == "help" || name == "h"):
			return flag.ErrHelp
		case known == nil:
			return fmt.Errorf("unknown flag --%s", name)
		case hasValue:
		case typeOf(known).Kind() == reflect.Bool:
			value = "true"
		case len(args) == 0:
			return fmt.Errorf("--%s needs a value", name)
		default:
			value, args = args[0], args[1:]
		}
		if flags.Set(name, value) != nil {
			return fmt.Errorf("--%s: '%s' is not %s", name, value, kindOf(typeOf(known)))
		}
	}
	return nil
}

// typeOf returns the type of a flag's value. A flag.Func takes text.
func typeOf(one *flag.Flag) reflect.Type {
	if getter, ok := one.Value.(flag.Getter); ok {
		return reflect.TypeOf(getter.Get())
	}
	return reflect.TypeFor[string]()
}
