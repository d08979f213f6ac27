# A cut-off clock is 13 s ahead, and for a while an hour more. After both corrections its node keeps
# to the 13 s, as it does after any small step back.
plan: v1
seed: 1799530013401972
nodes: 4
start: members
for: 12.540792463s
max_log_rows: 4
max_batch_rows: 4
pace: 300ms
sessions: 2
keys: 16
max_value: 100
absent: [0, 3]
only: [1/38, 1/39, 2/38, 2/40]
faults:
- {id: 3, at: 3.952586442s, for: 7.338737276s, do: clock.step, by: 13.175031595s, on: [ap-northeast-1]}
- {id: 1, at: 4.138696174s, for: 7.161510074s, do: net.isolate, on: [ap-northeast-1]}
- {id: 7, at: 5.107130564s, for: 2.467979594s, do: clock.step, by: 1h, on: [ap-northeast-1]}
