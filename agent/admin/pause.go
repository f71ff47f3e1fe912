package admin

import "time"

// Pause is a system that a person has paused: nothing enters or leaves it.
type Pause struct {
	Here   string     `json:"here"` // the site whose agent tells this
	System string     `json:"system"`
	Pact   string     `json:"pact"`
	Since  time.Time  `json:"since"`
	Until  *time.Time `json:"until,omitempty"` // it ends by itself then
	By     string     `json:"by,omitempty"`
	Reason string     `json:"reason,omitempty"`
	Notice string     `json:"notice,omitempty"` // what the other sites are told
}

// PauseVerb pauses systems, or lets them go on. The answer is what is paused then.
type PauseVerb struct {
	Verb string `json:"verb"` // pause or resume
	// Name is that of a system, a binding or a pact; "" is all systems of the agent.
	Name   string     `json:"name,omitempty"`
	Until  *time.Time `json:"until,omitempty"`
	By     string     `json:"by,omitempty"`
	Reason string     `json:"reason,omitempty"`
	Notice string     `json:"notice,omitempty"` // what the other sites are told
}
