// Package breakage breaks running syncs in many ways, and checks that every surface soon shows the true cause.
//
// Each case has two agent processes with default settings, and people who keep editing. Redmine and PostgreSQL are
// real servers. Jira, ServiceNow and GitHub are simulators, and a gateway in front of them imitates the refusals
// that they lack. The tests need root, to mount small volumes, and "make e2e SUITE=verify" runs them.
package breakage
