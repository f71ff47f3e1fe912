package render

import (
	"os"
	"strings"
	"testing"

	"github.com/spf13/cobra"
)

func TestConfirmWithoutInput(t *testing.T) {
	null, err := os.Open(os.DevNull)
	if err != nil {
		t.Fatal(err)
	}
	defer null.Close()
	var prompt strings.Builder
	c := &cobra.Command{}
	c.SetIn(null)
	c.SetErr(&prompt)
	if err := Confirm(c, "Sign?"); err == nil || !strings.Contains(err.Error(), "add --yes") || prompt.Len() > 0 {
		t.Errorf("Confirm = %v, and printed %q", err, prompt.String())
	}
}

func TestTextOnADeviceIsATerminal(t *testing.T) {
	device, err := os.Open(os.DevNull)
	if err != nil {
		t.Fatal(err)
	}
	defer device.Close()
	if !IsTerminal(NewText(device)) || IsTerminal(NewText(new(strings.Builder))) {
		t.Error("IsTerminal ignores where a Text goes")
	}
}
