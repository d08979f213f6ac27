# A node wakes, and finds its clock outvoted and then confirmed within one step. A large write of that step
# must not get a timestamp from before the suspension.
plan: v1
seed: 1799530000100051
strategy: plumtree
faults:
- {id: 25769803776, at: 118.599233ms, for: 330.876032ms, do: net.reorder, p: 15.4%, window: 913.737781ms}
- {id: 103079215104, at: 801.611762ms, for: 1.180872868s, do: proc.suspend, on: [us-east-3, us-east-5, us-east-6]}
- {id: 2305843009213693952, at: 4s, for: 16s, do: net.lease_loss, p: 51.1%}
- {id: 103079215105, at: 5.067112122s, for: 1.752020011s, do: proc.suspend, on: [us-east-2, us-east-5, us-east-6]}
- {id: 1, at: 5.189792992s, for: 1.25065537s, do: proc.crash, on: [us-east-3]}
- {id: 25769803777, at: 5.954057052s, for: 2.826889051s, do: net.reorder, p: 21.2%, window: 969.972807ms}
- {id: 103079215107, at: 12.457399133s, for: 1.562336945s, do: proc.suspend, on: [us-east-3]}
- {id: 3, at: 12.958396135s, for: 2.024289501s, do: proc.crash, on: [us-east-1, us-east-2, us-east-3]}
- {id: 25769803779, at: 13.920762416s, for: 4.127042881s, do: net.reorder, p: 12.2%, window: 571.043499ms}
- {id: 25769803780, at: 16.194248138s, for: 197.435325ms, do: net.reorder, p: 33.3%, window: 53.34157ms}
- {id: 103079215108, at: 17.248430743s, for: 2.751569257s, do: proc.suspend, on: [us-east-1, us-east-2, us-east-5]}
