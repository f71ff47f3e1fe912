package scrub

import (
	_ "embed"
	"regexp"
	"slices"
	"strings"
	"unicode"
)

//go:embed vocabulary.txt
var generatedWords string

// standardWords belong to formats that libraries parse: OAuth, XML, WebDAV and iCalendar.
const standardWords = `access_token refresh_token token_type expires_in grant_type client_id client_secret scope error_description
	invalid_grant invalid_client client_credentials Bearer xmlns DAV current-user-principal calendar-home-set resourcetype
	displayname collection calendar supported-calendar-component-set comp BEGIN END VCALENDAR VEVENT VTIMEZONE VALARM STANDARD
	DAYLIGHT VERSION PRODID UID DTSTAMP DTSTART DTEND DURATION SUMMARY DESCRIPTION LOCATION STATUS SEQUENCE CREATED LAST-MODIFIED
	ORGANIZER ATTENDEE CN PARTSTAT RRULE FREQ DAILY WEEKLY MONTHLY YEARLY COUNT UNTIL INTERVAL BYDAY BYMONTH EXDATE
	RECURRENCE-ID TZID TZOFFSETFROM TZOFFSETTO VALUE DATE mailto`

// vocabulary has the words that a connector's code can compare a response with.
type vocabulary struct{ exact, lower map[string]bool }

func vocabularyOf(connector string) vocabulary {
	words := strings.Fields(standardWords)
	for line := range strings.Lines(generatedWords) {
		if owner, list, _ := strings.Cut(strings.TrimSpace(line), "\t"); owner == connector || owner == "*" {
			words = append(words, strings.Split(list, "\t")...)
		}
	}
	v := vocabulary{map[string]bool{}, map[string]bool{}}
	for _, w := range words {
		v.exact[w], v.lower[strings.ToLower(w)] = true, true
	}
	return v
}

var (
	// properName matches the ways in which people and companies spell their names.
	properName = regexp.MustCompile(`^[A-Z](?:[a-z]{3,}|[A-Z]{2,})$|\s`)
	// numbered matches names such as customfield_10010 and udf_char1.
	numbered = regexp.MustCompile(`^([a-z]+_[a-z]*)\d{1,6}$`)
)

// has reports whether text is a word. Package json ignores the case of names, so this does too, except for
// what looks like a proper name.
func (v vocabulary) has(text string) bool {
	if v.exact[text] || v.lower[strings.ToLower(text)] && !properName.MatchString(text) {
		return true
	}
	m := numbered.FindStringSubmatch(text)
	return m != nil && v.exact[m[1]]
}

// A role is what the name of a member, parameter or element says about its value.
type role int

const (
	roleData     role = iota // the default: only words, known ids and single digits are kept
	rolePersonal             // nothing is kept but the shape
	roleSecret               // not even the shape is kept
	roleID
	roleCount
	roleTime
	roleCode // a query or a message, whose words are kept one by one
	roleURL
	roleZone
	roleCurrency
	roleSetting // a setting or a cursor, whose numbers and times are kept
)

// rolesByLastWord finds a role by the last word of a name, such as "id" in "statusId".
var rolesByLastWord = index(map[role]string{
	roleSecret: "password passwd pwd secret token apikey assertion authorization credential credentials signature cookie verifier",
	rolePersonal: "firstname lastname givenname familyname middlename fullname realname displayname nickname surname username " +
		"login mail email phone mobile fax street address city zip postcode postalcode birthday birthdate company taxid vatid",
	roleID: "id ids keys by ts prefix",
	roleCount: "count total totals limit offset page size filesize length bytes startat maxresults results index version rev " +
		"revision statuscode status state httpstatuscode pages sequence cost available rate depth expiresin precision scale",
	roleTime:     "at on time timestamp asof",
	roleCode:     "jql q query fields expand include sort order orderby select properties type custom rel kind xmlns",
	roleURL:      "url uri href link self location",
	roleZone:     "zone timezone tzid",
	roleCurrency: "currency currencycode",
})

// timeWords make a name that of a timestamp, wherever they are in it.
var timeWords = strings.Fields("created createdate updated modified lastmodifieddate getlastmodified modstamp changed revised started since until")

func index(words map[role]string) map[string]role {
	roles := map[string]role{}
	for r, list := range words {
		for w := range strings.FieldsSeq(list) {
			roles[w] = r
		}
	}
	return roles
}

var wordInName = regexp.MustCompile(`[A-Z]+[a-z]*|[a-z]+`)

// roleOf returns the role of a value by its name. parent is that of the enclosing value, and base the role of
// a value about which its name says nothing. An unknown name can only make the role stricter.
func (s *Scrubber) roleOf(name string, parent, base role) role {
	words := wordInName.FindAllString(name, -1)
	for i, w := range words {
		words[i] = strings.ToLower(w)
	}
	if len(words) == 0 {
		words = []string{""} // the name is a number or empty
	}
	r, found := rolesByLastWord[strings.Join(words[max(0, len(words)-2):], "")]
	if !found {
		r, found = rolesByLastWord[words[len(words)-1]]
	}
	switch {
	case r == roleSecret, r == rolePersonal:
		return r
	case base == roleSetting:
		return base
	case words[0] == "", !s.isKnownName(name):
		return roleData
	case name == "value" && parent != roleCode: // as in {"value": 12, "link": "..."}
		return parent
	case found:
		return r
	case name == "key":
		return roleID
	case name == "number": // an issue's is kept, but not a parcel's or a card's
		return roleCount
	case slices.ContainsFunc(words, func(w string) bool { return slices.Contains(timeWords, w) }):
		return roleTime
	}
	return base
}

// isKnownName reports whether a name, such as "issue[status_id]", consists of words.
func (s *Scrubber) isKnownName(name string) bool {
	parts := strings.FieldsFunc(name, func(r rune) bool { return r == '[' || r == ']' })
	return !slices.ContainsFunc(parts, func(p string) bool { return !s.words.has(p) && (len(p) > 2 || !unicode.IsDigit(rune(p[0]))) })
}
