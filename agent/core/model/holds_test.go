package model

import "testing"

func TestApprovalAndDecisionDoNotReplaceEachOther(t *testing.T) {
	braked, refused := Hold{Field: "title", Code: BrakeChangeIn.Code()}, Hold{Field: "title", Code: CodeDenied}
	s := Holds{}.WithDecision(braked.Release(1)).With(refused, 2).Without("title").WithDecision(refused.Release(3))
	if held, counts := s.Braking(&braked); held || counts {
		t.Error("the retry of a refusal has ended the approval of its change")
	}
	s = s.With(refused, 4).WithDecision(Decision{Field: "title", Kind: Skipped, Code: CodeDenied}).WithDecision(braked.Release(5))
	if s = s.WithDecision(Decision{Field: "title", Kind: Used}); !s.Decision("title").Skips(&refused) || len(s.Approvals) > 0 {
		t.Errorf("got %+v, want only the skip", s)
	}
}
