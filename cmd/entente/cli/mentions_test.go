package cli

import (
	"go/scanner"
	gotoken "go/token"
	"io/fs"
	"os"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"github.com/entente-sync/entente/proto/platform/lists"
)

var (
	// mention matches "entente" and the lower-case words after it, which may be file names or codes.
	mention = regexp.MustCompile(`(?:^|[^\w.-])entente((?: [a-z][a-z-]*\b(?:[./:_]\w+)?)+)`)
	// notCommand matches the words after "entente" in strings that are not commands: magic numbers
	// of files, labels for hashing, and a few arguments of other programs.
	notCommand = regexp.MustCompile(`^ (batch|correlations|entry|file|hub state|identity|invitation reply|ledger|natural key|pages|pair|recovery key|seal|set element|sslmode|successor|v|value|webhook relay)$`)
	// commandLine matches the arguments of "entente", up to the end of the clause or of the shell's command.
	commandLine = regexp.MustCompile(`(?:^|[^\w.-])entente((?: +(?:"[^"\n]*"|'[^'\n]*'|[^\s\\,;|&)` + "`" + `]+))+)`)
	flagName    = regexp.MustCompile(`^--([a-z][a-z0-9-]*)`)
	// suggestion matches the name in a call of Session.CommandLine, and the rest of that line.
	suggestion    = regexp.MustCompile(`CommandLine\("([a-z -]+)"((?:, (?:"[^"]*"|[\w.]+))*)`)
	suggestedFlag = regexp.MustCompile(`--[a-z-]+`)
	// containerCommand matches the words with which a container of the Compose file or of a chart starts the program.
	containerCommand = regexp.MustCompile(`(?:command|args): \[([a-z][a-z, ]*)`)
	// namespace matches "entente" as the name of a Kubernetes namespace.
	namespace = regexp.MustCompile(`(-n|namespace) entente\b`)
	// codeSpan matches a fenced block or inline code in Markdown.
	codeSpan = regexp.MustCompile("(?s)```.*?```|`[^`]+`")
)

// Messages and documentation must not suggest a command or a flag that was renamed or removed.
func TestMentionedCommandsExist(t *testing.T) {
	root, repo := newRoot(Streams{}), os.DirFS("../../..")
	root.InitDefaultHelpCmd()
	checked := 0
	err := fs.WalkDir(repo, ".", func(name string, d fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case d.IsDir() && name != "." && (d.Name()[0] == '.' || d.Name() == "testdata"):
			return fs.SkipDir
		case d.IsDir():
			return nil
		}
		texts, err := userTexts(repo, name)
		for _, text := range texts {
			for _, m := range mention.FindAllStringSubmatch(namespace.ReplaceAllString(text, "-n NAME"), -1) {
				checked++
				if !notCommand.MatchString(m[1]) && !namesCommand(root, strings.Fields(m[1])) {
					t.Errorf("%s: unknown command in %q", name, "entente"+m[1])
				}
			}
			for _, m := range commandLine.FindAllStringSubmatch(text, -1) {
				if flag := unknownFlag(root, strings.Fields(m[1])); flag != "" {
					t.Errorf("%s: unknown flag %s in %q", name, flag, "entente"+m[1])
				}
			}
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	if checked < 300 {
		t.Errorf("only %d mentions were found", checked)
	}
}

func TestNamesCommand(t *testing.T) {
	root := newRoot(Streams{})
	for line, want := range map[string]bool{
		"status":                  true,
		"record":                  true,
		"record trace shows this": true,
		"explain key.duplicate":   true,
		"inbox lists them":        true,
		"trace":                   false,
		"hub snapshot save":       false,
		"hub backup upload":       false,
		"inbox release":           false,
	} {
		if got := namesCommand(root, strings.Fields(line)); got != want {
			t.Errorf("entente %s: got %v, want %v", line, got, want)
		}
	}
}

func TestUnknownFlag(t *testing.T) {
	root := newRoot(Streams{})
	for line, want := range map[string]string{
		"sync connect jira --url URL --secret-file=-":      "",
		"sync connect jira --url URL --token-file FILE":    "--token-file",
		"status --json or entente verify --repair":         "",
		"status shows it. Then add --repair to the others": "",
	} {
		if got := unknownFlag(root, strings.Fields(line)); got != want {
			t.Errorf("entente %s: got %q, want %q", line, got, want)
		}
	}
}

// unknownFlag returns the first flag in words that their command lacks, or "". It reads up to the next command or sentence.
func unknownFlag(root *cobra.Command, words []string) string {
	c, _, err := root.Find(words)
	if err != nil || c == root {
		return ""
	}
	for _, word := range words {
		if m := flagName.FindStringSubmatch(word); m != nil && m[1] != "help" && c.Flag(m[1]) == nil {
			return m[0]
		}
		if word == "entente" || word == "--" || strings.HasSuffix(word, ".") {
			break
		}
	}
	return ""
}

// proseWords may follow a command that has subcommands, as in "entente inbox lists them".
var proseWords = []string{"and", "is", "lists", "or", "runs", "shows"}

// namesCommand reports whether words begin with a subcommand of c. Words after a command without
// subcommands are arguments or prose, and are ignored.
func namesCommand(c *cobra.Command, words []string) bool {
	if len(words) == 0 || !c.HasSubCommands() {
		return true
	}
	for _, sub := range c.Commands() {
		if sub.Name() == words[0] {
			return namesCommand(sub, words[1:])
		}
	}
	return c.HasParent() && slices.Contains(proseWords, words[0])
}

// userTexts returns the parts of a file in which users may read commands: the string literals of
// non-test Go, the code spans of Markdown, and all of a text or YAML file.
func userTexts(repo fs.FS, name string) ([]string, error) {
	ext := path.Ext(name)
	if !slices.Contains([]string{".go", ".md", ".txt", ".yaml"}, ext) || strings.HasSuffix(name, "_test.go") {
		return nil, nil
	}
	src, err := fs.ReadFile(repo, name)
	if err != nil {
		return nil, err
	}
	switch ext {
	case ".go":
		return append(stringLiterals(src), lists.Map(suggestion.FindAllStringSubmatch(string(src), -1), func(m []string) string {
			return "entente " + m[1] + " " + strings.Join(suggestedFlag.FindAllString(m[2], -1), " ")
		})...), nil
	case ".md":
		return codeSpan.FindAllString(string(src), -1), nil
	}
	texts := []string{string(src)}
	if strings.HasPrefix(name, "deploy/compose/") || strings.HasPrefix(name, "deploy/helm/") {
		for _, m := range containerCommand.FindAllStringSubmatch(string(src), -1) {
			texts = append(texts, "entente "+strings.ReplaceAll(m[1], ",", ""))
		}
	}
	return texts, nil
}

func stringLiterals(src []byte) (out []string) {
	var s scanner.Scanner
	s.Init(gotoken.NewFileSet().AddFile("", -1, len(src)), src, nil, 0)
	for _, tok, lit := s.Scan(); tok != gotoken.EOF; _, tok, lit = s.Scan() {
		if text, err := strconv.Unquote(lit); tok == gotoken.STRING && err == nil {
			out = append(out, text)
		}
	}
	return out
}
