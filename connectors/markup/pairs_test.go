package markup

import (
	"testing"

	"pgregory.net/rapid"
)

// through is a text after it was written to each of some systems in turn, and read back.
func through(t rapid.TB, text string, formats ...Format) string {
	for _, f := range formats {
		there, err := Write(f, text, "")
		if err == nil {
			text, err = Read(f, there)
		}
		if err != nil {
			t.Fatalf("%s: %v", f, err)
		}
	}
	return text
}

// comesToRest fails if a text still changes after two trips between two systems.
func comesToRest(t rapid.TB, text string, a, b Format) {
	rest := through(t, text, a, b, a, b)
	if again := through(t, rest, a, b); again != rest {
		t.Fatalf("%s and %s: %q comes back as\n%q, then as\n%q", a, b, text, rest, again)
	}
}

func TestPairs(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		formats := rapid.Permutation(Formats()).Draw(t, "formats")
		comesToRest(t, spell(normal(drawBlocks(t, 0))), formats[0], formats[1])
	})
}

func FuzzPair(f *testing.F) {
	all := Formats()
	for i, format := range all {
		for j := range all {
			f.Add(uint8(i), uint8(j), example(f, format))
		}
	}
	f.Fuzz(func(t *testing.T, i, j uint8, text string) {
		from, to := all[int(i)%len(all)], all[int(j)%len(all)]
		if says, err := Read(from, text); err == nil && len(says) < BytesMax/64 { // ADF is that much longer
			comesToRest(t, says, to, from)
		}
	})
}
