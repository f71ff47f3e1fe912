package tidy

import (
	"go/ast"
	"go/build/constraint"
	"io/fs"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// A clause is a run of lower-case words, of which the first may be capitalized. Punctuation, names and numbers end it.
var clause = regexp.MustCompile(`\b[A-Za-z][a-z']*\b(?: [a-z][a-z']*\b)+`)

// notWords matches the verbs of a format, the actions of a template, and the escapes of a regular expression.
var notWords = regexp.MustCompile(`%[-+#.\d\[\]]*[a-zA-Z]|\{\{.*?\}\}|\\[a-zA-Z]`)

// A clause of a test repeats the product if it has at least minWords words, and if the product has either the whole clause or
// maxWords consecutive words of it. Shorter matches are mostly coincidences.
const minWords, maxWords = 4, 5

// Repeat is a clause of the product that a slow test spells out.
type Repeat struct{ Path, Clause string }

// FindRepeats returns the repeats in the tests that "make test" does not run, sorted. It reads the Go files that have one of the
// suites' build tags, the helpers in bench, and the scripts that start a server.
func FindRepeats(t *Tree) ([]Repeat, error) {
	product, tests := map[string]bool{}, map[string][]string{}
	addProduct := func(texts ...string) {
		for _, words := range clauses(texts) {
			for n := minWords; n <= maxWords; n++ {
				for _, w := range windows(words, n) {
					product[w] = true
				}
			}
		}
	}
	for _, f := range t.Files {
		switch {
		case isSlowTest(f):
			tests[f.Path] = expectations(f)
		case isProduct(f):
			for _, lit := range nodesOf[*ast.BasicLit](f) {
				addProduct(unquote(lit))
			}
		}
	}
	for _, p := range t.Paths {
		isPage, isScript := within(p, "cmd") && path.Ext(p) == ".html", path.Dir(p) == "cmd/entente/cli/testdata/script"
		if !isPage && !isScript {
			continue
		}
		text, err := fs.ReadFile(t.fsys, p)
		if err != nil {
			return nil, err
		}
		if isPage {
			addProduct(string(text))
		} else if backgroundCommand.Match(text) {
			tests[p] = scriptCheck.FindAllString(string(text), -1)
		}
	}
	var out []Repeat
	for p, texts := range tests {
		for _, words := range clauses(texts) {
			if len(words) >= minWords && slices.ContainsFunc(windows(words, min(len(words), maxWords)), func(w string) bool { return product[w] }) {
				out = append(out, Repeat{p, strings.Join(words, " ")})
			}
		}
	}
	slices.SortFunc(out, func(a, b Repeat) int { return strings.Compare(a.String(), b.String()) })
	return slices.Compact(out), nil
}

func (r Repeat) String() string { return r.Path + ": " + r.Clause }

var (
	backgroundCommand = regexp.MustCompile(`(?m)^(! )?exec .* &(\w+&)?$`)
	scriptCheck       = regexp.MustCompile(`(?m)^(! )?(stdout|stderr|await|grep) (-\S+ )?'.*'`)
	commandLine       = regexp.MustCompile(`\bentente( [a-z]+)*`)
)

// clauses returns the words of each clause in texts, in lower case. A command line is no clause.
func clauses(texts []string) (out [][]string) {
	for _, text := range texts {
		if !strings.Contains(text, " ") {
			continue
		}
		text = commandLine.ReplaceAllString(notWords.ReplaceAllString(text, "|"), "|")
		for _, c := range clause.FindAllString(text, -1) {
			out = append(out, strings.Fields(strings.ToLower(strings.TrimRight(c, "'"))))
		}
	}
	return out
}

// windows returns each run of n words.
func windows(words []string, n int) (out []string) {
	for i := 0; i+n <= len(words); i++ {
		out = append(out, strings.Join(words[i:i+n], " "))
	}
	return out
}

// isProduct reports whether f is part of the program, and not a simulator or a library for tests.
func isProduct(f *File) bool {
	return !f.Test && !f.Generated && !strings.HasSuffix(f.Dir, "test") && !withinAny(f.Dir, []string{"bench", "deploy", "connectors/sim", "connectors/kit/contract"})
}

// isSlowTest reports whether f is a test or a helper that needs a suite's build tag, or is in a package of bench that serves such
// tests. The tests of compatibility are left out, because they read what earlier versions print.
func isSlowTest(f *File) bool {
	if within(f.Dir, "bench/e2e/compat") {
		return false
	}
	if !f.Test && withinAny(f.Dir, []string{"bench/rig", "bench/e2e", "bench/docs", "bench/deploy"}) {
		return true
	}
	if len(f.AST.Comments) == 0 {
		return false
	}
	expr, err := constraint.Parse(f.AST.Comments[0].List[0].Text)
	if err != nil { // the first comment is no constraint
		return false
	}
	isOther := func(tag string) bool { return !slices.Contains([]string{"servers", "long", "contract", "deploy"}, tag) }
	return expr.Eval(func(string) bool { return true }) && !expr.Eval(isOther)
}

// ownWords lists the functions whose string arguments are a test's own words, such as a failure message.
var ownWords = []string{"Error", "Errorf", "Fatal", "Fatalf", "Log", "Logf", "Skip", "Skipf", "New", "Eventually", "Until", "Within", "attack"}

// expectations returns the strings of f that may be compared with the product's output.
func expectations(f *File) (out []string) {
	own := map[ast.Node]bool{}
	ast.Inspect(f.AST, func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.CallExpr:
			if fun, ok := n.Fun.(*ast.SelectorExpr); ok && slices.Contains(ownWords, fun.Sel.Name) {
				for _, arg := range n.Args {
					_, isLiteral := arg.(*ast.BasicLit)
					_, isSum := arg.(*ast.BinaryExpr)
					own[arg] = isLiteral || isSum
				}
			}
		case *ast.BasicLit:
			if !own[n] {
				out = append(out, unquote(n))
			}
		}
		return !own[n]
	})
	return out
}

// unquote returns the text of a string literal, and "" for a number.
func unquote(lit *ast.BasicLit) string {
	text, _ := strconv.Unquote(lit.Value)
	return text
}
