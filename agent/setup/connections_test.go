package setup

import (
	"net/http"
	"strings"
	"testing"

	"github.com/entente-sync/entente/connectors"
)

func TestDescribeDenial(t *testing.T) {
	for status, want := range map[int]string{http.StatusForbidden: "lacks a permission", http.StatusNotFound: "check the spelling"} {
		err := &connectors.Error{Class: connectors.ClassDenied, Status: status}
		if got := describeFailure(connectors.Spec{Title: "GitHub"}, err); !strings.Contains(got, want) {
			t.Errorf("status %d: got %q, want %q", status, got, want)
		}
	}
}
