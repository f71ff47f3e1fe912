package handover_test

import (
	"slices"
	"testing"

	"github.com/entente-sync/entente/agent/service/handover"
)

const minute = 60_000

func comment(atMinute int64, text string) handover.Entry {
	return handover.Entry{AtMillis: atMinute * minute, ID: text, Text: text}
}

func file(atMinute int64, name, with string) handover.Entry {
	return handover.Entry{AtMillis: atMinute * minute, File: name, Bytes: 9, Comment: with}
}

func TestEntriesAfterTheLastCopySync(t *testing.T) {
	type entries = []handover.Entry
	for name, c := range map[string]struct {
		ours, theirs entries
		want         []string
	}{
		"all were copied": {entries{comment(100, "It *fails*.")}, entries{comment(101, "➤ Ann Lee commented:\n\nIt fails.")}, nil},
		"both wrote after the stop": {
			entries{comment(100, "It fails."), comment(103, "Any news?")},
			entries{comment(101, "Ann commented: It fails."), comment(102, "Fixed.")},
			[]string{"Any news?", "Fixed."},
		},
		"a footer": {
			entries{comment(100, "The printer on the second floor fails."), comment(105, "Still.")},
			entries{comment(101, "The printer on the second floor fails. (via Unito)")},
			[]string{"Still."},
		},
		"a short text is no copy":  {entries{comment(100, "OK")}, entries{comment(101, "OK, I will close it")}, []string{"OK", "OK, I will close it"}},
		"an older text is no copy": {entries{comment(110, "Thanks")}, entries{comment(100, "Many thanks")}, []string{"Thanks", "Many thanks"}},
		"a file came last": {
			entries{file(100, "log.txt", ""), comment(104, "Seen it?")},
			entries{file(101, "log.txt", "Attached"), comment(102, "Attached")},
			[]string{"Seen it?"},
		},
		"the tool left it out while it worked": {entries{comment(50, "Internal"), comment(95, "New")}, nil, []string{"New"}},
	} {
		tool := handover.Tool{NowMillis: 200 * minute}
		tool.NoteCopy(90 * minute) // a record of another pair
		since := max(tool.Compare(c.ours, c.theirs), tool.FinishedMillis())
		var got []string
		for _, e := range slices.Concat(c.ours, c.theirs) {
			if e.AtMillis >= since {
				got = append(got, e.Text+e.File)
			}
		}
		if !slices.Equal(got, c.want) {
			t.Errorf("%s: %q sync, want %q", name, got, c.want)
		}
	}
}
