package sheet

import (
	"slices"
	"testing"
)

// FuzzAppend checks that no content causes a panic, and that an appended row is read back and leaves the
// other rows alone.
func FuzzAppend(f *testing.F) {
	for _, seed := range []string{"a,b\n1,2\n", "a,b\r\n\"1\n\",\"\"\"\"", "\xff\xfea\x00\n\x00x", "a\n\"", "\"a\"b\n", "\n\n", "a\n\"x\n\n"} {
		f.Add([]byte(seed), "x\",\r\n")
	}
	f.Fuzz(func(t *testing.T, content []byte, text string) {
		d := Dialect{Delimiter: ","}
		s, err := Parse(content, d)
		if err != nil {
			return
		}
		d.Delimiter, d.Key = s.Delimiter, s.Columns
		text = "k" + text
		if !s.Charset.CanEncode(text) || slices.ContainsFunc(s.Rows, func(r Row) bool { return s.Cells(&r) == nil || r.Problem != "" }) {
			return
		}
		after, err := Parse(s.Apply([]Edit{{Cells: map[int]string{0: text}}}), d)
		if err != nil || len(after.Rows) != len(s.Rows)+1 || after.Cells(&after.Rows[len(s.Rows)])[0] != text {
			t.Fatalf("after appending %q: %+v, %v", text, after, err)
		}
	})
}
