package fault_test

import (
	"encoding/json"
	"fmt"
	"time"

	"hearsay/node/fault"
)

// The Inject method of a nodetest.Cluster takes a Fault, and the admin port of a node takes its
// JSON.
func ExampleFault() {
	f := fault.Fault{For: time.Minute, From: []string{"us-east"}, To: []string{"eu-west"}, Spec: fault.NetLoss{Probability: 0.05}}
	text, _ := json.Marshal(f)
	fmt.Println(f)
	fmt.Println(string(text))
	// Output:
	// 0s net.loss p=5% from us-east to eu-west for 1m
	// {"do":"net.loss","for":"1m0s","from":["us-east"],"p":"5%","to":["eu-west"]}
}
