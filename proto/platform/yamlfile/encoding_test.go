package yamlfile

import (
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
