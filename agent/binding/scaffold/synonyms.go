package scaffold

import (
	"slices"
	"strings"
	"unicode"
)

// normalize converts a name to lower-case words separated by single spaces, so that "assigned_to",
// "AssignedTo" and "Assigned to" are equal.
func normalize(name string) string {
	var b strings.Builder
	before := ' '
	for _, r := range name {
		switch {
		case !unicode.IsLetter(r) && !unicode.IsDigit(r):
			r = ' '
		case unicode.IsUpper(r) && unicode.IsLower(before):
			b.WriteByte(' ')
		}
		b.WriteRune(unicode.ToLower(r))
		before = r
	}
	return strings.Join(strings.Fields(b.String()), " ")
}

// customPrefixes lists the words that systems put before the names of custom fields.
var customPrefixes = []string{"u", "x", "cf", "custom", "customfield", "field"}

// stripPrefixes returns the normalized name without customPrefixes, or "" if no letters remain, as
// for customfield_10231.
func stripPrefixes(name string) string {
	words := strings.Fields(normalize(name))
	for len(words) > 1 && slices.Contains(customPrefixes, words[0]) {
		words = words[1:]
	}
	if !strings.ContainsFunc(strings.Join(words, ""), unicode.IsLetter) {
		return ""
	}
	return strings.Join(words, " ")
}

// lexicon maps a word to its meanings, the most likely first.
type lexicon map[string][]string

// newLexicon parses lines of the form "meaning: primary words; secondary words".
func newLexicon(lines ...string) lexicon {
	primary, secondary := lexicon{}, lexicon{}
	for _, line := range lines {
		meaning, words, _ := strings.Cut(line, ":")
		first, second, _ := strings.Cut(words, ";")
		for part, into := range map[string]lexicon{first: primary, second: secondary} {
			for word := range strings.SplitSeq(part, ",") {
				if word = normalize(word); word != "" {
					into[word] = append(into[word], meaning)
				}
			}
		}
	}
	for word, meanings := range secondary {
		primary[word] = append(primary[word], meanings...)
	}
	return primary
}

// fieldSynonyms groups field names by meaning.
var fieldSynonyms = newLexicon(
	"title: title, summary, subject, short description, headline, name",
	"description: description, details, body, content, long description",
	"status: status, state, stage, lifecycle",
	"priority: priority, severity, urgency, importance",
	"assignee: assignee, assigned to, assigned, owner, responsible, agent, technician, handler",
	"reporter: reporter, requester, requestor, caller, opened by, created by, submitter, author",
	"due: due, due date, due on, deadline, target date",
	"start: start, start date, begins",
	"labels: labels, tags, keywords",
	"kind: type, kind, tracker, issue type, ticket type",
	"category: category, component, module, area",
	"email: email, e mail, mail, email address, e mail address",
	"phone: phone, telephone, phone number",
	"company: company, account, organisation, organization, customer",
	"stock: stock, quantity, qty, on hand, stock level, inventory",
	"sku: sku, article number, article, item number, part number, product code",
	"effort: effort, estimate, estimated hours, estimated time",
	"progress: progress, done ratio, done, percent done, percent complete",
	"version: version, fixed in, fixed version, fix version, target version, release",
	"price: price, unit price, amount",
)

// optionSynonyms groups the names of statuses, priorities and booleans by meaning.
var optionSynonyms = newLexicon(
	"new: new, open, to do, todo, backlog, submitted, reported, created, registered, not started, received",
	"working: working, in progress, active, doing, started, assigned, processing, accepted, investigating, work in progress; open, pending",
	"waiting: waiting, on hold, hold, pending, stalled, blocked, paused, suspended, deferred, postponed, feedback, customer",
	"solved: solved, resolved, done, fixed, completed, complete, finished; closed",
	"closed: closed, archived, shut; done, resolved, solved, rejected, cancelled, canceled",
	"refused: rejected, cancelled, canceled, declined, refused, won't fix, won't do, invalid",
	"first: urgent, critical, immediate, highest, very high, blocker, emergency, p1, 1; high, p2, 2",
	"second: high, major, important, p2, 2; urgent, highest, critical, p1, 1, immediate, normal, p3, 3",
	"third: normal, medium, moderate, average, standard, p3, 3; high, low",
	"fourth: low, minor, p4, 4; lowest, trivial, very low, p5, 5, normal",
	"fifth: lowest, trivial, very low, p5, 5; low, p4, 4",
	"yes: true, yes, y, on",
	"no: false, no, n, off",
)
