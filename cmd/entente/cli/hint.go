package cli

import (
	"errors"
	"regexp"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/entente-sync/entente/proto/adminhttp"
)

// aimed makes the commands that an agent's refusal suggests speak to the agents that c
// spoke to: an agent does not know how it was named.
func aimed(c *cobra.Command, err error) error {
	refused, ok := errors.AsType[*adminhttp.Error](err)
	sockets, named := socketsOf(c)
	if !ok || !named {
		return err
	}
	before := refused.Error()
	refused.Next = sockets.within(c.Root(), refused.Next)
	return &reworded{strings.Replace(err.Error(), before, refused.Error(), 1), err}
}

// reworded is an error in other words.
type reworded struct {
	text string
	err  error
}

func (e *reworded) Error() string { return e.text }
func (e *reworded) Unwrap() error { return e.err }

// socketsOf returns how a command names agents; ok is false for one that speaks to none.
func socketsOf(c *cobra.Command) (f socketsFlag, ok bool) {
	paths, noSocket := c.Flags().GetStringArray("socket")
	name, noContext := c.Flags().GetString("context")
	return socketsFlag{paths, contextFlag{name}}, noSocket == nil && noContext == nil
}

var commandWords = regexp.MustCompile(`\bentente( [a-z-]+)+`)

// within is at for each command in a sentence. The flags follow the verb, since nothing
// tells where its arguments end and the sentence goes on.
func (f *socketsFlag) within(root *cobra.Command, text string) string {
	return commandWords.ReplaceAllStringFunc(text, func(words string) string {
		c := root
		for _, word := range strings.Fields(words)[1:] {
			i := slices.IndexFunc(c.Commands(), func(sub *cobra.Command) bool { return sub.Name() == word })
			if i < 0 {
				break
			}
			c = c.Commands()[i]
		}
		if _, ok := socketsOf(c); !ok {
			return words
		}
		return f.at(c.CommandPath()) + strings.TrimPrefix(words, c.CommandPath())
	})
}
