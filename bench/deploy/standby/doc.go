// Package standby tests an agent that runs as an active and a standby copy: the lock on a simulated
// clock, one handover between real processes (tag servers), and takeovers under load (tag deploy).
package standby
