package check

import (
	"errors"
	"fmt"

	"github.com/entente-sync/entente/connectors"
)

// failures has what each class of a connector's error means. The system is named before it.
var failures = map[connectors.Class]string{
	connectors.ClassUnavailable:     "the system is unavailable",
	connectors.ClassUnauthenticated: "the system does not accept the credentials",
	connectors.ClassDenied:          "the account lacks a permission",
	connectors.ClassThrottled:       "the system limits the number of requests",
	connectors.ClassNotFound:        "the system does not find it",
	connectors.ClassInvalid:         "the system does not accept it",
	connectors.ClassMalformed:       "the system gives an unexpected answer",
	connectors.ClassAmbiguous:       "the system did not answer",
}

// describeError returns a connector's error in plain words, with the system's own reason. It returns the text of any other
// error, including one that adds to a connector's.
func describeError(err error) string {
	e, ok := errors.AsType[*connectors.Error](err)
	if !ok || !errors.Is(e, err) || failures[e.Class] == "" {
		return fmt.Sprint(err)
	}
	text := failures[e.Class]
	if e.Field != "" {
		text += " (" + e.Field + ")"
	}
	if e.Message != "" {
		text += ": " + e.Message
	}
	if e.Err != nil {
		text += ": " + e.Err.Error()
	}
	return text
}
