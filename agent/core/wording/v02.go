package wording

import "strings"

// v02Starts has the first words of the notes in which version 0.2 announced a link: its link notes, and its answers to /link.
var v02Starts = map[string]Relation{
	"This ticket is kept in sync with:":                                LinkedTo,
	"This ticket is now linked to ":                                    LinkedTo,
	"This ticket receives the status and the developers' comments of:": Follows,
	"This ticket now follows ":                                         Follows,
}

// v02RelationIn is [RelationIn] for the visible text of a note of version 0.2, which put no # before a number.
func v02RelationIn(text string, other Ticket) (Relation, bool) {
	for start, r := range v02Starts {
		if strings.HasPrefix(text, start) && (other.Number == "" || hasNumber(text, other.Number)) {
			return r, true
		}
	}
	return 0, false
}
