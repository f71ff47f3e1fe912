package cli

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

const breaksHeading = "### Changes that need action"

// breaks has the texts in backquotes below each breaksHeading of the changelog.
type breaks []string

// breaksSince returns the breaks of the versions after the release that a list belongs to.
func breaksSince(t *testing.T, list string) (listed breaks) {
	text, err := os.ReadFile("../../../CHANGELOG.md")
	if err != nil {
		t.Fatal(err)
	}
	later, _, _ := strings.Cut(string(text), "\n## "+filepath.Base(filepath.Dir(list))+"\n")
	for _, section := range strings.Split(later, breaksHeading)[1:] {
		section, _, _ = strings.Cut(section, "\n#")
		for _, span := range regexp.MustCompile("`([^`]+)`").FindAllStringSubmatch(section, -1) {
			listed = append(listed, span[1])
		}
	}
	return listed
}

// has reports whether a text is name, or ends with it as its last word or its last key.
func (b breaks) has(name string) bool {
	return slices.ContainsFunc(b, func(text string) bool {
		return text == name || strings.HasSuffix(text, " "+name) || strings.HasSuffix(text, "."+name)
	})
}

var (
	// namedFact matches a fact about a command, a code or a metric, and flagFact one about a flag.
	namedFact = regexp.MustCompile(`^(?:command entente (.+)|(?:code|metric) (\S+).*)$`)
	flagFact  = regexp.MustCompile(`^flag entente ?(.*?) (-\S+)`)
	// pathKey matches a key in the path of a fact about YAML or JSON, and condition the part of such a path that selects an alternative.
	pathKey   = regexp.MustCompile(`[/.](\w+)`)
	condition = regexp.MustCompile(`\([^()]*\)`)
)

// cover reports whether the breaks name the subject of a fact that is no longer true, or something that had the subject as a
// part and is gone too.
func (b breaks) cover(fact string, now facts) bool {
	if m := namedFact.FindStringSubmatch(fact); m != nil {
		return b.has(m[1] + m[2])
	}
	if m := flagFact.FindStringSubmatch(fact); m != nil {
		return b.has(m[2]) || !now["command entente "+m[1]] && b.has(m[1])
	}
	path, value, hasValue := strings.Cut(condition.ReplaceAllStringFunc(fact, blank), " = ")
	if hasValue && b.has(value) {
		return true
	}
	keys := pathKey.FindAllStringSubmatchIndex(path, -1)
	for i, at := range keys {
		isGone := i == len(keys)-1 || !now[fact[:at[1]]+" object"] && !now[fact[:at[1]]+" array"]
		if isGone && b.has(path[at[2]:at[3]]) {
			return true
		}
	}
	return false
}

// blank returns as many spaces as text has bytes.
func blank(text string) string { return strings.Repeat(" ", len(text)) }
