package main

import "testing"

func TestHelpShowsASwitchWithoutValues(t *testing.T) {
	for _, args := range [][]string{{"--help"}, {"sim", "run", "--help"}, {"help", "chaos", "run"}, {"completion", "bash", "--help"}} {
		help := must(t, args...)
		checkContains(t, help, "-h, --help  ")
		checkLacks(t, help, "[=true|false]", "(default false)")
	}
}
