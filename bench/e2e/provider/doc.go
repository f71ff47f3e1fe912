// Package provider tests a provider that shares the issues of one Jira project with 20
// customers, one-way and through one account. It runs a real hub and 21 real agents
// against the Jira simulator and memory systems. It has only tests.
package provider
