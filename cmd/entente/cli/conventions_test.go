package cli

import (
	"bytes"
	"encoding/json"
	"errors"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/entente-sync/entente/cmd/entente/cli/render"
)

// commands returns all visible commands.
func commands(t *testing.T) (all []*cobra.Command) {
	t.Helper()
	var walk func(*cobra.Command)
	walk = func(c *cobra.Command) {
		if c.Hidden {
			return
		}
		all = append(all, c)
		for _, sub := range c.Commands() {
			walk(sub)
		}
	}
	walk(newRoot(Streams{In: strings.NewReader(""), Out: io.Discard, Err: io.Discard}))
	if len(all) < 60 {
		t.Fatalf("only %d commands were found", len(all))
	}
	return all
}

// Every command has a one-line summary, a longer description, an example and the exit codes.
func TestHelp(t *testing.T) {
	short := regexp.MustCompile(`^[A-Z][^\n]{9,98}[^\n.]$`)
	for _, c := range commands(t) {
		at := c.CommandPath()
		if !short.MatchString(c.Short) {
			t.Errorf("%s: Short must be one capitalized line without a period: %q", at, c.Short)
		}
		if len(c.Long) <= len(c.Short) || !strings.HasSuffix(c.Long, ".") {
			t.Errorf("%s: Long must be longer than Short and end with a period: %q", at, c.Long)
		}
		for line := range strings.Lines(c.Long) {
			if len(line) > 130 {
				t.Errorf("%s: a line of the long help has %d characters", at, len(line))
			}
		}
		var out bytes.Buffer
		c.SetOut(&out)
		if err := c.Help(); err != nil {
			t.Error(err)
		}
		for _, want := range []string{"\nUsage:\n", "\nExamples:\n  entente", "\nExit codes: 0 success; 1 failure; 2 "} {
			if !strings.Contains(out.String(), want) {
				t.Errorf("%s: the help lacks %q:\n%s", at, want, out.String())
			}
		}
	}
}

// The commands in the help texts and in the form for bug reports have valid flags and arguments.
func TestExamplesParse(t *testing.T) {
	form, err := os.ReadFile("../../../.github/ISSUE_TEMPLATE/bug_report.yml")
	if err != nil {
		t.Fatal(err)
	}
	lines := exampleLines
	for _, m := range regexp.MustCompile("`(entente [^`]+)`").FindAllSubmatch(form, -1) {
		lines += string(m[1]) + "\n"
	}
	for line := range strings.Lines(lines) {
		root := newRoot(Streams{In: strings.NewReader(""), Out: io.Discard, Err: io.Discard})
		c, args, err := root.Find(splitArgs(line)[1:])
		if err == nil {
			err = c.ParseFlags(args)
		}
		if err == nil {
			err = errors.Join(c.ValidateArgs(c.Flags().Args()), c.ValidateFlagGroups())
		}
		if err != nil {
			t.Errorf("%s: %v", strings.TrimSpace(line), err)
		}
	}
}

// splitArgs splits a command line at spaces, except in single quotes.
func splitArgs(line string) (out []string) {
	for _, m := range regexp.MustCompile(`'([^']*)'|(\S+)`).FindAllStringSubmatch(line, -1) {
		out = append(out, m[1]+m[2])
	}
	return out
}

// reserved maps the common flags of docs/reference/command-line.md to their shorthand and type.
var reserved = map[string]string{
	"json": "bool", "output": "o string", "yes": "y bool", "dry-run": "n bool", "file": "f string", "force": "bool", "strict": "bool", "context": "string",
	"reason": "string", "all": "bool", "since": "time", "until": "time", "confirm": "string", "rate": "int",
}

// A flag has the same type everywhere, has a help text, and does not repeat its command's name.
func TestFlags(t *testing.T) {
	kinds := map[string]string{}
	for _, c := range commands(t) {
		c.LocalFlags().VisitAll(func(f *pflag.Flag) {
			at := c.CommandPath() + " --" + f.Name
			kind := strings.TrimSpace(f.Shorthand + " " + strings.TrimSuffix(f.Value.Type(), "Array")) // ignore whether it is repeatable
			if want, ok := reserved[f.Name]; ok && kind != want {
				t.Errorf("%s is %q, and elsewhere %q", at, kind, want)
			}
			if at == "entente --version" {
				return // a conventional name that other commands use differently
			}
			if had, ok := kinds[f.Name]; ok && had != kind {
				t.Errorf("%s is %q, and elsewhere %q", at, kind, had)
			}
			kinds[f.Name] = kind
			if f.Shorthand == "f" && !regexp.MustCompile(`config|same as --agent`).MatchString(f.Usage) {
				t.Errorf("%s: -f is only for the configuration of an agent or hub node, not for %q", at, f.Usage)
			}
			if f.Usage == "" || strings.HasSuffix(f.Usage, ".") {
				t.Errorf("%s: the help is empty or ends with a period: %q", at, f.Usage)
			}
			if slices.Contains(strings.Split(f.Name, "-"), c.Name()) {
				t.Errorf("%s repeats the name of its command", at)
			}
		})
	}
}

// Every command that prints a result supports all output formats.
func TestOutputs(t *testing.T) {
	textOnly := []string{ // servers, interactive commands, and commands that write files
		"up", "restore", "agent login", "agent run", "hub run", "dev", "dev system", "completion", "hub cert init", "hub cert renew", "hub cert revoke", "hub init", "sync export", "mcp",
	}
	for _, c := range commands(t) {
		name := strings.TrimPrefix(c.CommandPath(), "entente ")
		if c.HasAvailableSubCommands() && c.Flags().Lookup("json") == nil {
			continue // a group
		}
		if has := c.Flags().Lookup("json") != nil; has == slices.Contains(textOnly, name) {
			t.Errorf("%s: has --json = %v", name, has)
		} else if !has {
			continue
		}
		for _, form := range []string{"table", "wide", "json", "jsonl", "yaml"} {
			if err := errors.Join(c.Flags().Set("output", form), render.CheckOutputFlag(c)); err != nil {
				t.Errorf("%s -o %s: %v", name, form, err)
			}
		}
		if err := errors.Join(c.Flags().Set("output", "xml"), render.CheckOutputFlag(c)); err == nil {
			t.Errorf("%s accepts -o xml", name)
		}
	}
}

// Every command that calls an admin socket reports a missing server in the same JSON form, with
// exit code 3.
func TestFailuresInJSON(t *testing.T) {
	t.Setenv("XDG_CONFIG_HOME", t.TempDir())
	t.Setenv("XDG_RUNTIME_DIR", t.TempDir())
	t.Chdir(t.TempDir())
	if code := Run(t.Context(), []string{"pact", "init", "ticket", "--members", "acme,globex"}, quiet()); code != render.ExitDone { // for the examples
		t.Fatalf("pact init: exit code %d", code)
	}
	const rules = "apiVersion: entente/v1\nkind: Binding\nmetadata: {name: acme-tracker}\npact: ticket@1\n" +
		"system: {name: tracker, connector: redmine, scope: {project: ops}}\nfields: {title: subject}\n"
	if err := os.WriteFile("new-binding.yaml", []byte(rules), 0o600); err != nil {
		t.Fatal(err)
	}
	tested := 0
	for line := range strings.Lines(exampleLines) {
		args := splitArgs(line)[1:]
		root := newRoot(Streams{In: strings.NewReader(""), Out: io.Discard, Err: io.Discard})
		c, _, err := root.Find(args)
		if err != nil {
			t.Fatal(err)
		}
		if c.Flags().Lookup("socket") == nil || c.Flags().Lookup("json") == nil || strings.Contains(line, "--socket") || strings.Contains(line, "-f ") || strings.Contains(line, "-o ") || strings.Contains(line, "--recipients") {
			continue
		}
		tested++
		var out, errs bytes.Buffer
		args = append(args, "--json", "--socket", "nobody.sock")
		if c.Flags().Lookup("yes") != nil {
			args = append(args, "--yes")
		}
		code := Run(t.Context(), args, Streams{In: strings.NewReader(""), Out: &out, Err: &errs})
		var got struct {
			Command, Summary string
			OK               *bool
			Error            *struct{ Code, Message, Next string }
		}
		if err := json.Unmarshal(out.Bytes(), &got); err != nil || code != render.ExitEnvironment || errs.Len() > 0 || got.Command != c.CommandPath() ||
			got.OK == nil || *got.OK || got.Summary == "" || got.Error == nil || got.Error.Code != "admin.not_running" || got.Error.Next == "" {
			t.Errorf("%s: exit code %d, output %s %s(%v)", strings.Join(args, " "), code, out.String(), errs.String(), err)
		}
	}
	if tested < 30 {
		t.Errorf("only %d commands were tested", tested)
	}
}

func TestUnknownCommandGetsSuggestion(t *testing.T) {
	for args, want := range map[string]string{
		"statsu": `did you mean "status"?`, "hub membres": `did you mean "members"?`, "version -o jsn": `did you mean "json"?`,
		"trace OPS-1": `did you mean "entente record trace"?`, "apply -f x": `did you mean "entente sync apply"?`,
		"pause": `did you mean "entente sync pause"?`, "resume --all": `did you mean "entente sync resume"?`,
		"agent backup": `did you mean "entente backup"?`, "sync restore": `did you mean "entente restore"?`,
		"sync ls": `did you mean "entente sync list"?`, "connector ls --json": `did you mean "entente connector list"?`,
		"sync status": `did you mean "entente sync show"?`, "sync rm tickets": `did you mean "entente sync remove"?`,
		"agent status": `did you mean "entente status"`, "system": `did you mean "entente sync connect"?`,
	} {
		var errs bytes.Buffer
		code := Run(t.Context(), strings.Fields(args), Streams{In: strings.NewReader(""), Out: io.Discard, Err: &errs})
		if code != render.ExitInvalid || !strings.Contains(errs.String(), want) {
			t.Errorf("%s: exit code %d: %s", args, code, errs.String())
		}
	}
}

func TestEveryCommandIsInAScript(t *testing.T) {
	files, err := filepath.Glob("testdata/script/*.txt")
	var scripts []byte
	for i := 0; err == nil && i < len(files); i++ {
		var text []byte
		text, err = os.ReadFile(files[i])
		scripts = append(scripts, text...)
	}
	if err != nil {
		t.Fatal(err)
	}
	commandLines := string(bytes.Join(regexp.MustCompile(`(?m)^(exec|exits|await) .*`).FindAll(scripts, -1), []byte(" "))) + " "
	for _, c := range commands(t) {
		if !strings.Contains(commandLines, c.CommandPath()+" ") {
			t.Errorf("no script runs %s", c.CommandPath())
		}
	}
}

func TestSuggestedCommandsSelectTheSameAgent(t *testing.T) {
	c, _, err := newRoot(Streams{}).Find([]string{"status"})
	if err != nil {
		t.Fatal(err)
	}
	if err := c.Flags().Set("context", "acme"); err != nil {
		t.Fatal(err)
	}
	for text, want := range map[string]string{
		"entente status lists the systems":            "entente status --context acme lists the systems",
		"run entente inbox resolve, or entente inbox": "run entente inbox resolve --context acme, or entente inbox --context acme",
		"entente inbox show --record 7":               "entente inbox show --context acme --record 7",
		"see entente explain value.unmapped":          "see entente explain value.unmapped",
	} {
		if got := render.Commands(c, text); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestTopLevelCommandsAreFewAndGrouped(t *testing.T) {
	top := newRoot(Streams{}).Commands()
	if len(top) > 23 {
		t.Errorf("%d top-level commands, want at most 23", len(top))
	}
	for _, c := range top {
		if c.GroupID == "" {
			t.Errorf("%s is in no help group", c.Name())
		}
	}
}

// The first screen of the help, and the list of the commands for syncs, have the words of the console.
func TestFirstHelpNeedsNoGlossary(t *testing.T) {
	first, _, _ := strings.Cut(outputOf(t, "--help"), "For operators:")
	if n := len(regexp.MustCompile(`(?m)^  [a-z]+  +[A-Z]`).FindAllString(first, -1)); n < 10 || n > 13 {
		t.Errorf("the help begins with %d commands, want about twelve:\n%s", n, first)
	}
	syncs := regexp.MustCompile(`(?s)Examples:.*?\n\n`).ReplaceAllString(outputOf(t, "sync", "--help"), "")
	if words := regexp.MustCompile(`(?i)\b(pact|binding|hold|brake|site|agent|hub|op)s?\b`).FindAllString(strings.NewReplacer("OPS", "", "jira ops", "").Replace(first+syncs), -1); words != nil {
		t.Errorf("the help has the words %q:\n%s%s", words, first, syncs)
	}
}
