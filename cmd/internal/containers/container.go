package containers

import (
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"slices"
	"strconv"
	"strings"
)

// An inspection is the part of the output of `docker inspect` that this package needs.
type inspection struct {
	ID    string
	State struct {
		Status        string // such as "running", "paused", "restarting" or "exited"
		Pid, ExitCode int
		OOMKilled     bool
	}
	Config     struct{ Labels map[string]string }
	HostConfig struct {
		PortBindings map[string][]portBinding
	}
	NetworkSettings struct {
		Networks map[string]struct{ IPAddress, GlobalIPv6Address string }
	}
}

type portBinding struct{ HostPort string }

const (
	// serviceLabel is the label in which Docker Compose records the service of a container.
	serviceLabel = "com.docker.compose.service"
	// exitKilled is the exit code of a container that SIGKILL has stopped.
	exitKilled = 128 + 9
)

func inspect(ids []string) (all []inspection, err error) {
	if len(ids) == 0 {
		return nil, nil
	}
	out, err := docker(append([]string{"container", "inspect"}, ids...)...)
	if err != nil {
		return nil, err
	}
	if err := json.Unmarshal([]byte(out), &all); err != nil {
		return nil, fmt.Errorf("read the output of docker inspect: %w", err)
	}
	return all, nil
}

// name returns the name of the container's service, which is also the name of its node.
func (i *inspection) name() string { return i.Config.Labels[serviceLabel] }

func (i *inspection) isUp() bool     { return i.State.Status == "running" || i.isPaused() }
func (i *inspection) isPaused() bool { return i.State.Status == "paused" }

// wasKilled reports whether SIGKILL stopped the container, unlike `docker stop`.
func (i *inspection) wasKilled() bool {
	return i.State.Status == "exited" && i.State.ExitCode == exitKilled
}

// isVisible reports whether the container's process still exists, and on this machine. Docker
// mounts files from a directory that is named after the container.
func (i *inspection) isVisible() bool {
	mounts, err := os.ReadFile(fmt.Sprintf("/proc/%d/mountinfo", i.State.Pid))
	return err == nil && strings.Contains(string(mounts), i.ID)
}

func (i *inspection) addresses() (all []string) {
	for _, network := range i.NetworkSettings.Networks {
		if network.IPAddress != "" {
			all = append(all, network.IPAddress)
		}
	}
	slices.Sort(all)
	return all
}

// check returns an error unless rules can be written for the container, which must be up.
func (i *inspection) check() error {
	if !i.isVisible() {
		return fmt.Errorf("real faults need Docker on this machine, but the process of %s is not visible here; "+
			"the engine may run in a virtual machine, as Docker Desktop does", i.name())
	}
	for _, network := range i.NetworkSettings.Networks {
		if network.IPAddress == "" || network.GlobalIPv6Address != "" {
			return fmt.Errorf("real faults need %s to be on an IPv4 bridge network, as in compose.yaml", i.name())
		}
	}
	return nil
}

// find returns the container that publishes each of the ports. A stopped container counts only if
// it was killed and no other container has its port.
func find(ports []string) ([]inspection, error) {
	ids, err := docker("ps", "--all", "--quiet", "--filter", "label="+serviceLabel)
	if err != nil {
		return nil, err
	}
	all, err := inspect(strings.Fields(ids))
	if err != nil {
		return nil, err
	}
	return publishers(all, ports)
}

// publishers selects the result of find from all containers.
func publishers(all []inspection, ports []string) ([]inspection, error) {
	var found []inspection
	for _, port := range ports {
		var up, killed []inspection
		for _, candidate := range all {
			bindings := slices.Concat(slices.Collect(maps.Values(candidate.HostConfig.PortBindings))...)
			if !slices.Contains(bindings, portBinding{HostPort: port}) {
				continue
			}
			switch {
			case candidate.isUp():
				up = append(up, candidate)
			case candidate.wasKilled():
				killed = append(killed, candidate)
			}
		}
		matches := up
		if matches == nil {
			matches = killed
		}
		if len(matches) != 1 {
			return nil, fmt.Errorf("no running container publishes port %s; 'docker compose up' starts the cluster", port)
		}
		c := matches[0]
		if !c.isUp() && c.State.OOMKilled { // no fault did this, and a restart would hide it
			return nil, fmt.Errorf("%s ran out of memory; read 'docker logs %.12s', and then start it again", c.name(), c.ID)
		}
		found = append(found, c)
	}
	return found, nil
}

// A container is the last known state of one node's container.
type container struct {
	inspection
	killed bool   // by a fault, so the Injector has to start it again
	rules  string // the script that was last written to its namespace, which a restart empties
}

// nft runs nft in the container's network namespace.
func (c *container) nft(script string, args ...string) (string, error) {
	if !c.isVisible() {
		return "", fmt.Errorf("the process of %s has ended", c.name())
	}
	return run(script, "nsenter", append([]string{"--target", strconv.Itoa(c.State.Pid), "--net", "nft"}, args...)...)
}

// write applies a script of rules in one transaction, unless it is already in force.
func (c *container) write(script string) error {
	if script == c.rules {
		return nil
	}
	if _, err := c.nft(script, "--file", "-"); err != nil {
		return err
	}
	c.rules = script
	return nil
}

// counters returns the packet counters of our table by name. If the table exists, it has at least
// one.
func (c *container) counters() (map[string]uint64, error) {
	out, err := c.nft("", "--json", "list", "counters")
	if err != nil {
		return nil, err
	}
	return parseCounters(out)
}

func parseCounters(out string) (map[string]uint64, error) {
	var ruleset struct {
		Nftables []struct {
			Counter struct {
				Table, Name string
				Packets     uint64
			}
		}
	}
	if err := json.Unmarshal([]byte(out), &ruleset); err != nil {
		return nil, fmt.Errorf("read the output of nft: %w", err)
	}
	counters := map[string]uint64{}
	for _, object := range ruleset.Nftables {
		if object.Counter.Table == tableName {
			counters[object.Counter.Name] = object.Counter.Packets
		}
	}
	return counters, nil
}
