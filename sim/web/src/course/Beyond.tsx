// The last page of the course: the topics that hearsay cannot show, how they relate to the lessons, and where to read on.

import type { ComponentChildren } from "preact";
import type { Paper } from "../engine";
import { LessonLink, Onward, type PageProps } from "./navigation";
import { beyondPage } from "./outline";
import { Reference } from "./Reference";

const sources = {
  notes: {
    authors: "Kleppmann",
    title: "Distributed Systems",
    url: "https://www.cl.cam.ac.uk/teaching/2122/ConcDisSys/dist-sys-notes.pdf",
    published: "University of Cambridge, 2021",
    note: "These free lecture notes cover quorums and consensus, and also system models and reliable and causal broadcast.",
  },
  quorums: {
    authors: "Attiya, Bar-Noy and Dolev",
    title: "Sharing Memory Robustly in Message-Passing Systems",
    url: "https://doi.org/10.1145/200836.200869",
    published: "Journal of the ACM, 1995",
    note: "It builds linearizable reads and writes from quorums.",
  },
  dynamo: {
    authors: "DeCandia and others",
    title: "Dynamo: Amazon’s Highly Available Key-value Store",
    url: "https://doi.org/10.1145/1294261.1294281",
    published: "SOSP, 2007",
    note: "It uses both, together with quorums and consistent hashing.",
  },
  hashing: {
    authors: "Karger and others",
    title: "Consistent Hashing and Random Trees",
    url: "https://doi.org/10.1145/258533.258660",
    published: "STOC, 1997",
    note: "It introduces the technique, for web caches.",
  },
  raft: {
    authors: "Ongaro and Ousterhout",
    title: "In Search of an Understandable Consensus Algorithm",
    url: "https://raft.github.io/raft.pdf",
    published: "extended version, 2014",
    note: "It describes Raft.",
  },
};

export function Beyond({ outline, heading, next }: PageProps) {
  const lesson = (id: string) => <LessonLink stop={outline.stops.find((s) => s.id === id)} />;
  return (
    <div class="course">
      <div class="stack prose">
        {heading}
        <p>
          You have seen one design: every node has all the data, accepts writes, and serves reads from its own replica.
          Other databases choose differently, and an exam on replication is likely to ask about these four topics too.
        </p>
        <p>
          A good place to continue is <Reference {...sources.notes} />
        </p>
      </div>
      <div class="beyond">
        <Topic title="Quorums" source={sources.quorums}>
          <p>
            Of N replicas, a write waits for W, and a read asks R and takes the newest value. If
            R&nbsp;+&nbsp;W&nbsp;&gt;&nbsp;N, every read meets a replica that has the latest acknowledged write. With
            N&nbsp;=&nbsp;5 and R&nbsp;=&nbsp;W&nbsp;=&nbsp;3, any two nodes may be down.
          </p>
          <p>
            {lesson("near-and-far")} showed two extremes, both with R&nbsp;=&nbsp;1: first W&nbsp;=&nbsp;1, and then
            W&nbsp;=&nbsp;N. Overlap alone does not give linearizability, as{" "}
            <a href="#break-it-2">level 2 of the game</a> shows. A reader must also write the value back to a quorum
            before returning it, and a writer must first ask a quorum for the highest timestamp. That makes each key
            linearizable, but not a sum of several keys.
          </p>
        </Topic>
        <Topic title="Read repair and hinted handoff" source={sources.dynamo}>
          <p>
            In read repair, a read that gets different values from several replicas sends the newest to those that are
            behind. In hinted handoff, another node keeps the writes for an unreachable replica, and delivers them when
            it returns.
          </p>
          <p>
            Both repair a missed write, as anti-entropy did in {lesson("the-lost-message")}. Neither replaces it,
            because some keys are never read, and a hint can be lost. In hearsay a read asks only one replica, so it has
            nothing to compare.
          </p>
        </Topic>
        <Topic title="Partitioning of data (sharding)" source={sources.hashing}>
          <p>
            When the data outgrows one node, each key is stored on only a few of the nodes. Consistent hashing chooses
            them so that few keys move when a node joins or leaves. Partitioning of data shares only its name with the
            network partition of {lesson("the-broken-cable")}.
          </p>
          <p>
            What you have learned applies to the replicas of each shard. Guarantees across keys become harder: the
            question and the answer of {lesson("lunch-plans")} could be in different shards, so that no node has both.
          </p>
        </Topic>
        <Topic title="Consensus" source={sources.raft}>
          <p>
            With an algorithm such as Paxos or Raft, a majority of the nodes agrees on the order of the writes before
            they are acknowledged. On that order, a database can build linearizable reads, locks and compare-and-set.
          </p>
          <p>
            In {lesson("two-people-one-cart")}, compare-and-set would have refused one of the two writes, so that its
            client could read again and retry. The cost is that of PACELC: every write waits for a majority, and a
            minority accepts none during a partition. hearsay uses consensus for its list of members, but never for
            writes.
          </p>
          <p>
            When a primary fails, consensus also lets the nodes promote one backup, and never two. A transaction across
            shards adds two-phase commit, in which every shard must promise to commit before any does.
          </p>
        </Topic>
      </div>
      <Onward from={beyondPage.id} next={next} />
    </div>
  );
}

function Topic({ title, source, children }: { title: string; source: Paper; children: ComponentChildren }) {
  return (
    <section class="card">
      <h2>{title}</h2>
      {children}
      <p class="note">
        Read on: <Reference {...source} />
      </p>
    </section>
  );
}
