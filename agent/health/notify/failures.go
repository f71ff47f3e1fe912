package notify

import (
	"sync"

	"github.com/entente-sync/entente/agent/admin"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// Failures has the destinations that did not take the last message. The zero value is ready to use. It is safe for
// concurrent use.
type Failures struct {
	mu     sync.Mutex
	errors map[string]error
}

// set records the result of a destination's deliveries. It does nothing if f is nil.
func (f *Failures) set(destination string, err error) {
	if f == nil {
		return
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	if err == nil {
		delete(f.errors, destination)
		return
	}
	if f.errors == nil {
		f.errors = map[string]error{}
	}
	f.errors[destination] = err
}

// Problems reports the failing destinations, for the agent's list of problems.
func (f *Failures) Problems() (all []*adminv1.Problem) {
	f.mu.Lock()
	defer f.mu.Unlock()
	for _, name := range lists.SortedKeys(f.errors) {
		all = append(all, &adminv1.Problem{
			Code: admin.CodeNotificationFailed, Instance: name, Message: "a notification by " + name + " was not delivered: " + f.errors[name].Error(),
		})
	}
	return all
}
