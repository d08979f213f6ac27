package main

import (
	"fmt"
	"io"
	"runtime"
	"strings"

	"github.com/spf13/cobra"

	"hearsay/cmd/internal/experiment"
	"hearsay/node/io/bounded"
	"hearsay/node/server/version"
	"hearsay/sim/explore"
)

const shardHelp = `--shard I/N runs only part I of N, counted from 0, and prints its results for 'hearsay sim merge'.
A shard exits with 0 once it has printed them, even if runs failed, so that a scheduler does not
repeat it. The merge gives the verdict. deploy/sweep/README.md shows how to run shards on Kubernetes
and GitHub Actions.`

func newSimMerge() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "merge [FILE]...",
		Short: "Combine the results of shards, as if they had been one run",
		Long: `Combine the results of 'hearsay sim run --shard' or 'hearsay sim explore --shard', and finish
their work. The output, the report, the saved failures and the exit code are those that the
command would have had without --shard.

The results are read from each FILE, or else from standard input. They may be in any order and
mixed with other text, as in the logs of containers. It is an error if a shard is missing,
incomplete or present twice, if shards differ in their scenario, seeds or flags, or if they come
from another build of hearsay than this one.

` + simExits,
		Example: `  hearsay sim run my.yaml --shard 0/2 > shard-0.txt
  hearsay sim run my.yaml --shard 1/2 > shard-1.txt
  hearsay sim merge shard-*.txt
  kubectl logs --selector job-name=hearsay-sweep --tail=-1 | hearsay sim merge --scenario-file my.yaml`,
	}
	local := cmd.Flags().String("scenario-file", "",
		"check that the shards ran the scenario in this `FILE`, and use its path in commands and file names")
	opt := explore.Options{Jobs: runtime.NumCPU()}
	keep := addShrinking(cmd, &opt)
	flags := addReportFlags(cmd)
	cmd.RunE = func(cmd *cobra.Command, files []string) error {
		shards, err := readShards(cmd, files)
		if err != nil {
			return err
		}
		job := shards.Job
		if build := simBuild(); job.Build != build {
			return fmt.Errorf("the shards come from build %s of hearsay, but this is %s; merge them with the build that ran them",
				job.Build, build)
		}
		if *local != "" {
			f, err := experiment.ReadScenario(*local)
			if err != nil {
				return err
			}
			if f.Text != job.Scenario {
				return fmt.Errorf("the shards did not run the scenario that is now in %s", *local)
			}
			job.Path = *local
			job.Logs.Dir = f.Logs.Dir
		}
		if !job.Explore {
			return mergeRuns(flags, shards)
		}
		if flags.namesReport() {
			return usageError("the shards of 'hearsay sim explore' have no report; omit --report")
		}
		found, err := shards.Findings()
		if err != nil {
			return err
		}
		return exploreJob(cmd, job, found, opt, *keep)
	}
	return cmd
}

// mergeRuns finishes the work of the shards of 'sim run'.
func mergeRuns(flags *runFlags, shards *experiment.Shards) error {
	runner, err := flags.runner(nil)
	if err != nil {
		return err
	}
	if disk := string(shards.Job.Config.Disk); disk != experiment.Disks[0] {
		runner.Flags = " --disk " + disk
	}
	ctx, stop := untilInterrupted(flags.cmd.Context())
	defer stop()
	runner.Jobs = runtime.NumCPU()
	return runner.Merge(ctx, shards)
}

func readShards(cmd *cobra.Command, files []string) (*experiment.Shards, error) {
	if len(files) == 0 {
		return experiment.ReadShards(bounded.TextReader(cmd.InOrStdin()))
	}
	var inputs []io.Reader
	for _, path := range files {
		f, err := bounded.Open(path)
		if err != nil {
			return nil, err
		}
		defer f.Close()
		inputs = append(inputs, bounded.TextReader(f), strings.NewReader("\n"))
	}
	return experiment.ReadShards(io.MultiReader(inputs...))
}

func simBuild() string { return experiment.Build(version.String()) }

// A shardFlag is the value of --shard. Its Count is 0 if the flag is not set.
type shardFlag struct{ experiment.Shard }

func addShard(cmd *cobra.Command) *shardFlag {
	s := &shardFlag{}
	cmd.Flags().Var(s, "shard", "run only this part of the runs, such as 0/4, and print its results for 'hearsay sim merge'")
	return s
}

func (s *shardFlag) Type() string { return "I/N" }

func (s *shardFlag) String() string {
	if s.Count == 0 {
		return ""
	}
	return s.Shard.String()
}

func (s *shardFlag) Set(text string) (err error) {
	s.Shard, err = experiment.ParseShard(text)
	return err
}

// runShard calls run to collect the results of a shard, and prints them. run returns how many runs
// it made, and how many of them did not pass.
func runShard(
	cmd *cobra.Command,
	job *experiment.Job,
	shard experiment.Shard,
	run func(*experiment.ShardWriter) (runs, failed uint64, err error),
) error {
	job.Build = simBuild()
	w, err := experiment.NewShardWriter(job, shard)
	if err != nil {
		return err
	}
	runs, failed, err := run(w)
	if err != nil {
		return err
	}
	size, err := w.WriteTo(cmd.OutOrStdout())
	if err != nil {
		return err
	}
	const warnAbove = experiment.MaxLogSize * 3 / 4 // leaves room for the other output in the log
	if size > warnAbove {
		fmt.Fprintf(cmd.ErrOrStderr(), "warning: the results have %d MiB, and Kubernetes keeps only 10 MiB of a log; use more shards\n",
			size/mebibyte)
	}
	fmt.Fprintf(cmd.ErrOrStderr(), "shard %v: %s, of which %d did not pass; 'hearsay sim merge' gives the verdict\n",
		shard, plural(runs, "run"), failed)
	return nil
}
