package main

import (
	"context"
	"fmt"
	"strconv"

	"github.com/redis/go-redis/v9"

	"github.com/entente-sync/entente/bench/perf/workload"
)

func redisSystems() []system {
	row := func(policy, durability string) system {
		return system{
			name: "Redis, Lua last writer wins, pipelines of 256, " + policy, nodes: 1, durability: durability,
			missing: onPath("redis-server"),
			measure: func(t *trial) result { return measureRedis(t, policy) },
		}
	}
	return []system{row("always", "fsync on one disk"), row("everysec", "none: fsync once a second")}
}

// redisMerge compares the version prefixes of the old and the new value.
var redisMerge = redis.NewScript(`
local old = redis.call('GET', KEYS[1])
if not old or string.sub(old, 1, 9) < string.sub(ARGV[1], 1, 9) then
  redis.call('SET', KEYS[1], ARGV[1])
  return 1
end
return 0`)

type redisStore struct {
	shape  workload.Shape
	client *redis.Client
}

func measureRedis(t *trial, policy string) result {
	ports := t.freePorts(1)
	// Lua's string comparison depends on the locale.
	t.start("redis", "LC_ALL=C", "redis-server", "--port", strconv.Itoa(ports[0]), "--bind", "127.0.0.1",
		"--appendonly", "yes", "--appendfsync", policy, "--save", "")
	c := redis.NewClient(&redis.Options{Addr: fmt.Sprintf("127.0.0.1:%d", ports[0]), MaxRetries: -1})
	defer c.Close()
	t.await(func(ctx context.Context) error { return redisMerge.Load(ctx, c).Err() })
	return t.drive(&redisStore{t.s.shape(), c}, load{clients: 8, batch: workload.Batch})
}

func (r *redisStore) Apply(ctx context.Context, ops []workload.Op) error {
	pipe := r.client.Pipeline()
	for i := range ops {
		redisMerge.EvalSha(ctx, pipe, []string{r.shape.Key(ops[i].Register)}, encode(&ops[i]))
	}
	_, err := pipe.Exec(ctx)
	return err
}

func (r *redisStore) Read(ctx context.Context, register uint32) (workload.Version, error) {
	b, err := r.client.Get(ctx, r.shape.Key(register)).Bytes()
	if err != nil {
		return workload.Version{}, err
	}
	return decode(b)
}
