package yamlfile

import (
	"strings"
	"testing"

	"golang.org/x/text/encoding/unicode"
)

func TestWindowsFilesAreEditedAndSplit(t *testing.T) {
	const text = "a: é\r\nb: 2\r\n"
	wide, _ := unicode.UTF16(unicode.LittleEndian, unicode.UseBOM).NewEncoder().String(text + "---\r\n")
	for _, src := range []string{text, "\ufeff" + text, wide[:len(wide)-10]} {
		if got, err := SetInFile([]byte(src), "x", "a"); err != nil || string(got) != "a: x\r\nb: 2\r\n" {
			t.Errorf("%q: got %q, %v", src, got, err)
		}
	}
	if got := Split([]byte(wide + wide[2:])); len(got) != 2 || string(got[0]) != text {
		t.Errorf("got the documents %q", got)
	}
}

func TestOtherEncodingsAreNamed(t *testing.T) {
	for src, line := range map[string]int{"a: 1\nb: Jos\xe9\n": 2, "a\x00:\x00 \x001\x00": 1} {
		if _, findings := Parse("", []byte(src)); len(findings) != 1 || findings[0].Line != line || findings[0].Suggestion != "save the file as UTF-8" {
			t.Errorf("%q: got %v", src, findings)
		}
	}
}

func TestPastedTextIsNamed(t *testing.T) {
	for src, want := range map[string]string{
		"```yaml\na: 1\n```\n":   "1:1: yaml.syntax: this is a fence",
		"a:\u00a01\nb: 2\n":      "1:3: yaml.syntax: this is a no-break space",
		"%YAML 1.2\n---\na: 1\n": "1:1: yaml.syntax: the directive %YAML 1.2",
	} {
		if _, findings := Parse("", []byte(src)); len(findings) != 1 || !strings.Contains(findings[0].Error(), want) {
			t.Errorf("%q: got %v", src, findings)
		}
	}
	for _, src := range []string{"a: 1\n---\n", "%YAML 1.1\n---\na: 1\n...\n"} {
		if doc, findings := Parse("", []byte(src)); doc == nil || len(Split([]byte(src))) != 1 {
			t.Errorf("%q: got %v", src, findings)
		}
	}
}
