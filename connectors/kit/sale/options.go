package sale

import (
	"slices"
	"strings"
)

const (
	// OptionSeparator joins the options of a line, as in "Color: Red; Size: Small".
	OptionSeparator = "; "
	// Unnamed is the name of an option that has none.
	Unnamed = "Options"
)

// Option is one choice of a buyer.
type Option struct{ Name, Choice string }

// SplitOptions returns the options of a line for a store to show. Their names differ in more than case. None
// starts with an underscore, which stores reserve for hidden properties of a line.
func SplitOptions(text string) (options []Option) {
	for part := range strings.SplitSeq(text, OptionSeparator) {
		name, choice, ok := strings.Cut(part, ": ")
		if name = strings.TrimLeft(name, "_ "); !ok || name == "" {
			name, choice = Unnamed, part
		}
		if i := slices.IndexFunc(options, func(o Option) bool { return strings.EqualFold(o.Name, name) }); i >= 0 {
			options[i].Choice += OptionSeparator + choice
		} else if choice != "" {
			options = append(options, Option{name, choice})
		}
	}
	return options
}
