package page

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
)

// step is a hook, a change to a file, or a block of commands.
type step struct {
	line int
	verb string // "hook", "write", "append", "edit" or "run"
	name string // of the hook, the file or the terminal
	body string
	want string // expected output

	retry, fails bool
}

var (
	blockOrMarker = regexp.MustCompile("(?ms)^( *)```(\\w*)[^\n]*\n(.*?)^ *```$|^ *<!-- test: ([^\n]*) -->$")
	terminalName  = regexp.MustCompile(`^# (\w+)(?:, [^\n]*)?\n`)
	hereDocument  = regexp.MustCompile(`<<-? ?['"]?(\w+)`)
)

func parse(text string) ([]step, error) {
	var (
		steps    []step
		next     step // has the markers for the next block
		terminal = "main"
		runEnd   = -1 // where the latest sh block ended
	)
	for _, m := range blockOrMarker.FindAllStringSubmatchIndex(text, -1) {
		group := func(i int) string { return text[m[2*i]:m[2*i+1]] }
		line := 1 + strings.Count(text[:m[0]], "\n")
		if m[8] >= 0 {
			switch verb, name, _ := strings.Cut(group(4), " "); {
			case group(4) == "retry":
				next.retry = true
			case group(4) == "fails":
				next.fails = true
			case verb == "skip" && name != "", slices.Contains([]string{"write", "append", "edit"}, verb) && strings.Contains(name, "/"):
				next.verb, next.name = verb, name
			default:
				steps = append(steps, step{line: line, verb: "hook", name: group(4)})
			}
			continue
		}
		body := strings.ReplaceAll("\n"+group(3), "\n"+group(1), "\n")[1:]
		switch next.line, next.body = line, body; {
		case next.verb == "skip":
		case next.verb != "":
			steps = append(steps, next)
		case group(2) == "sh":
			if name := terminalName.FindStringSubmatch(body); name != nil {
				terminal = strings.ToLower(name[1])
			}
			next.verb, next.name, runEnd = "run", terminal, m[1]
			steps = append(steps, next)
		case next.retry || next.fails:
			return nil, fmt.Errorf("line %d: retry and fails apply only to a sh block", line)
		case group(2) == "text" && runEnd >= 0 && strings.TrimSpace(text[runEnd:m[0]]) == "":
			steps[len(steps)-1].want = body
		}
		next = step{}
	}
	if next != (step{}) {
		return nil, errors.New("the last marker has no code block")
	}
	if runEnd < 0 {
		return nil, errors.New("the page has no commands")
	}
	return steps, nil
}

// splitCommands returns the commands of a sh block, without comment lines.
func splitCommands(block string) (commands []string) {
	var command, delimiter string
	for line := range strings.Lines(block) {
		trimmed := strings.TrimSpace(line)
		switch m := hereDocument.FindStringSubmatch(line); {
		case delimiter != "":
			if trimmed == delimiter {
				delimiter = ""
			}
		case trimmed == "" || trimmed[0] == '#':
			continue
		case m != nil:
			delimiter = m[1]
		case strings.HasSuffix(trimmed, `\`):
			command += strings.TrimSuffix(trimmed, `\`)
			continue
		}
		if command += line; delimiter == "" && !strings.HasSuffix(trimmed, "|") {
			commands, command = append(commands, strings.TrimSpace(command)), ""
		}
	}
	if command != "" {
		commands = append(commands, command) // incomplete, which bash reports
	}
	return commands
}

var (
	// variable matches the parts of a documented line that stand for any text.
	variable = regexp.MustCompile(`(?:\b[0-9a-f]{8}-)*\.\.\.+|\d{4}-\d\d-\d\d[ T]\d\d:\d\d:\d\d|\b[0-9a-f]{12,}\b`)
	hash     = regexp.MustCompile(`^[0-9a-f]+$`)
)

// linePattern converts a documented line to a pattern with a group for each of the returned hashes.
func linePattern(line string) (pattern *regexp.Regexp, hashes []string) {
	var source strings.Builder
	variables := variable.FindAllString(line, -1)
	for i, literal := range variable.Split(line, -1) {
		source.WriteString(regexp.QuoteMeta(literal))
		switch {
		case i == len(variables):
		case hash.MatchString(variables[i]):
			source.WriteString(`\b([0-9a-f]+)\b`)
			hashes = append(hashes, variables[i])
		default:
			source.WriteString(".*")
		}
	}
	return regexp.MustCompile("^" + source.String() + "$"), hashes
}

// match checks that output has the lines of want in order. It maps the hashes of want to the real ones.
func match(output, want string) (map[string]string, error) {
	collapse := func(line string) string { return strings.Join(strings.Fields(line), " ") }
	lines, values := strings.Split(output, "\n"), map[string]string{}
	for line := range strings.Lines(want) {
		if line = collapse(line); line == "" || line == "..." {
			continue
		}
		pattern, hashes := linePattern(line)
		i := slices.IndexFunc(lines, func(l string) bool { return pattern.MatchString(collapse(l)) })
		if i < 0 {
			return nil, fmt.Errorf("the output lacks the page's line %q", line)
		}
		for j, value := range pattern.FindStringSubmatch(collapse(lines[i]))[1:] {
			values[hashes[j]] = value
		}
		lines = lines[i+1:]
	}
	return values, nil
}

// applyDiff changes text at the first place that has the unchanged and removed lines of diff.
func applyDiff(text, diff string) (string, error) {
	lines := strings.Split(text, "\n")
search:
	for start := range lines {
		out, rest := slices.Clone(lines[:start]), lines[start:]
		for line := range strings.SplitSeq(strings.TrimSuffix(diff, "\n"), "\n") {
			if added, ok := strings.CutPrefix(line, "+"); ok {
				out = append(out, added)
				continue
			}
			if pattern, _ := linePattern(line[min(1, len(line)):]); len(rest) == 0 || !pattern.MatchString(rest[0]) {
				continue search
			}
			if !strings.HasPrefix(line, "-") {
				out = append(out, rest[0])
			}
			rest = rest[1:]
		}
		return strings.Join(append(out, rest...), "\n"), nil
	}
	return "", fmt.Errorf("the diff does not fit the file:\n%s", text)
}
