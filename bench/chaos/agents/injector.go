package agents

import (
	"testing"
	"time"

	"github.com/entente-sync/entente/bench/chaos"
	"github.com/entente-sync/entente/bench/e2e/pair"
	"github.com/entente-sync/entente/bench/rig"
	"github.com/entente-sync/entente/bench/rig/tcpproxy"
)

// injector injects faults. It is not safe for concurrent use.
type injector struct {
	t             *testing.T
	pair          *pair.Pair
	systemProxies map[string]*HTTPProxy      // by site
	hubProxies    map[string]*tcpproxy.Proxy // by site
	down          map[string]bool            // processes that were killed
}

// newInjector routes the agents' connections through proxies. Call it before the agents start.
func newInjector(t *testing.T, p *pair.Pair) *injector {
	in := &injector{t: t, pair: p, systemProxies: map[string]*HTTPProxy{}, hubProxies: map[string]*tcpproxy.Proxy{}, down: map[string]bool{}}
	for site, system := range map[string]string{pair.Acme: p.Redmine.URL, pair.Globex: p.RT.URL} {
		in.systemProxies[site], in.hubProxies[site] = StartHTTPProxy(t, system), rig.StartProxy(t, p.HubAddress)
		must(t, p.EditConfig(site+".yaml", system, in.systemProxies[site].URL))
		must(t, p.EditConfig(site+".yaml", p.HubAddress, in.hubProxies[site].Address()))
	}
	return in
}

// recoveryTime is how long a restarted agent runs before KillTwice kills it again.
const recoveryTime = 150 * time.Millisecond

// run injects the faults of a round at their planned times.
func (in *injector) run(faults []Fault) {
	var schedule chaos.Schedule
	for _, f := range faults {
		schedule.Add(f.At, func() { schedule.Add(f.At+f.For, in.begin(f)) })
		if f.Class == KillTwice {
			schedule.Add(f.At+f.For+recoveryTime, func() {
				in.kill(f.Site)
				in.start(f.Site)
			})
		}
	}
	schedule.Run()
}

// processes returns the names of all processes, the hub first.
func processes() []string { return []string{pair.Hub, pair.Acme, pair.Globex} }

// begin begins a fault, and returns the function that ends it.
func (in *injector) begin(f Fault) (end func()) {
	toHub, toSystem := in.hubProxies[f.Site], in.systemProxies[f.Site]
	switch f.Class {
	case KillHub:
		return in.kill(pair.Hub)
	case KillAll:
		return in.kill(processes()...)
	case KillAgent, KillTwice:
		return in.kill(f.Site)
	case PauseHub:
		return in.pause(pair.Hub)
	case PauseAgent:
		return in.pause(f.Site)
	case CutFromHub:
		toHub.Cut()
		return toHub.Heal
	case HalfOpen:
		toHub.HalfOpen()
		return toHub.Heal
	}
	dropped := toSystem.Dropped()
	toSystem.SetMode(modes()[f.Class])
	return func() {
		for began := time.Now(); f.Class == LostResponses && toSystem.Dropped() == dropped && time.Since(began) < maxDropWait; {
			time.Sleep(20 * time.Millisecond)
		}
		toSystem.SetMode(Forward)
	}
}

// maxDropWait is how long a LostResponses fault is extended if it has not dropped a response yet.
const maxDropWait = 6 * time.Second

func modes() map[Class]Mode {
	return map[Class]Mode{SystemUnreachable: Unreachable, LostResponses: DropWriteResponses, SystemBusy: Throttle, SystemDown: Unavailable, SystemHangs: Hang}
}

func (in *injector) kill(names ...string) (restart func()) {
	for _, name := range names {
		in.checkAlive(name)
		in.down[name] = true
		must(in.t, in.pair.Processes[name].Kill())
	}
	return func() { in.start(names...) }
}

func (in *injector) pause(name string) (resume func()) {
	p := in.pair.Processes[name]
	must(in.t, p.Pause())
	return func() { must(in.t, p.Resume()) }
}

func (in *injector) start(names ...string) {
	for _, name := range names {
		if !in.down[name] {
			continue // restarted at the end of another fault
		}
		in.down[name] = false
		must(in.t, in.pair.Run(name))
	}
}

// checkAlive fails the test if a process exited without being killed.
func (in *injector) checkAlive(name string) {
	if !in.down[name] && !in.pair.Processes[name].Running() {
		in.t.Fatalf("%s exited unexpectedly", name)
	}
}

// heal ends all faults and restarts killed processes.
func (in *injector) heal() {
	for site, proxy := range in.systemProxies {
		proxy.SetMode(Forward)
		in.hubProxies[site].Heal()
	}
	for _, name := range processes() {
		in.checkAlive(name)
		must(in.t, in.pair.Processes[name].Resume())
	}
	in.start(processes()...)
}
