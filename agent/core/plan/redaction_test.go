package plan

import (
	"strings"
	"testing"
)

func TestCompareTexts(t *testing.T) {
	for want, edits := range map[TextLoss][][2]string{
		TextCorrected: {
			{"The pritner is broken", "The printer is broken"},
			{"teh printer", "the printer"},
			{"Restart the the printer", "Restart the printer"},
			{"It fails alot.Please help", "It fails a lot. Please help"},
			{"It is really broken", "It is broken"},
			{"Their going to recieve it", "They're going to receive it"},
			{"See you on Monday at 10:30", "See you on Thursday at 14:00"},
			{"Order 123456 is late", "Order 987001 is late"},
			{"Fixed in v1.2.3", "Fixed in v2.10.0"},
			{"Ask jane@acme.example", "Ask bob@globex.example"},
			{"I will look into this tomorrow morning", "I will check tomorrow"},
			{"The password resett link is broken", "The password reset link is broken"},
			{"It is represenetd twice", "It is represented twice"},
			{"smokes", strings.Repeat("x", 500)},
			{"The password is expried", "The password is expired"},
			{"It is urgent", "It is ***urgent***\n\n***"},
			{"Card ▇▇▇▇ fials", "Card ▇▇▇▇ fails"},
			{"打印机坏了请帮忙", "打印机坏了请帮助"},
			{"Thx", "Thanks"},
		},
		TextCut: {
			{"It is fixed. Jane is on sick leave.", "It is fixed."},
			{"Ask Jane Miller about it", "Ask about it"},
			{"Call me at 555-0100 today", "Call me on my mobile today"},
			{"Write to jane@acme.example about it", "Write to her about it"},
			{"Use hunter2 to get in", "Use the usual one to get in"},
			{"We offer Initech a discount of ten percent", "Sorry, wrong ticket"},
			{"Please log in with swordfish for now", "Please log in with the usual one for now"},
			{"Look: ![](passport.png)", "Look:"},
			{"Not for the partner", ""},
		},
		TextConcealed: {
			{"Card 4111x1111 fails", "Card ▇▇▇▇▇▇▇▇▇ fails"},
			{"Born 1980", "Born 198▇"},
			{"Ask Bob", `Ask \*\*\*`},
			{"Ask Bob", `Ask \[removed\]`},
			{"Ask Bob", "Ask REDACTED"},
			{"The password is swordfish", "The password is in the vault"},
			{"The password for the admin account is swordfish", "The password for the admin account is in the vault"},
			{"Card 41111111 fails", "Card 4111xxxx fails"},
			{"**Password:** cat", "**Password:**"},
			{"Mein Kennwort lautet Sonne", "Mein Kennwort kommt per Post"},
			{"Set DB_PASSWORD=abc first", "Set DB_PASSWORD first"},
			{"pin 1234", "pin"},
			{"The password is swordfish", ""},
			{"Login admin / hunter2 on host web01", "Login admin on host web02"},
			{"Try Tr0ub4dor&3 on web01", "Try it on web02"},
			{"Card 4111 1111 1111 1111 fails", "Card 4111 fails"},
			{"パスワードはTr0ub4dorです", "パスワードは別途です"},
		},
	} {
		for _, e := range edits {
			if got := CompareTexts(e[0], e[1]).Loss; got != want {
				t.Errorf("from %q to %q: loss %d, want %d", e[0], e[1], got, want)
			}
		}
	}
}

func TestMasksAddNothing(t *testing.T) {
	for after, want := range map[string]bool{"pin ▇▇▇▇": false, "pin [redacted]": false, "pin xxxx": false, "pin": false, "pin follows": true} {
		if got := CompareTexts("pin 1234", after).Adds; got != want {
			t.Errorf("%q: Adds is %t, want %t", after, got, want)
		}
	}
}

func TestLongRewriteIsCut(t *testing.T) {
	if got := CompareTexts(strings.Repeat("alpha ", 20_000), strings.Repeat("omega ", 20_000)).Loss; got != TextCut {
		t.Errorf("loss %d, want %d", got, TextCut)
	}
}
