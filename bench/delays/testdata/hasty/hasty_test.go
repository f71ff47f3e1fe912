package hasty

import (
	"testing"
	"time"
)

// TestHasty counts on being quick, as a flaky test does.
func TestHasty(t *testing.T) {
	late := time.After(time.Millisecond)
	select {
	case <-late:
		t.Error("held up")
	default:
	}
}
