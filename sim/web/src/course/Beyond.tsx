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
  cassandra: {
    authors: "The Apache Cassandra project",
    title: "Dynamo",
    url: "https://cassandra.apache.org/doc/latest/cassandra/architecture/dynamo.html",
    published: "in Cassandra’s documentation",
    note: "It describes both, beside the quorums of a widely used database.",
  },
  dynamo: {
    authors: "DeCandia and others",
    title: "Dynamo: Amazon’s Highly Available Key-value Store",
    url: "https://doi.org/10.1145/1294261.1294281",
    published: "SOSP, 2007",
    note: "Its section 4.6 describes them.",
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
        <Topic title="Sloppy quorums" source={sources.dynamo}>
          <p>
            In {lesson("enough-replicas")}, somebody who reaches too few of the N replicas has to give up. A sloppy
            quorum lets other nodes stand in for the unreachable ones, so that more writes succeed during a partition.
          </p>
          <p>
            A read may then ask none of the nodes that took the write, so R&nbsp;+&nbsp;W&nbsp;&gt;&nbsp;N no longer
            makes the quorums overlap. hearsay has no such stand-ins, because every node is already a replica of every
            key.
          </p>
        </Topic>
        <Topic title="Read repair and hinted handoff" source={sources.cassandra}>
          <p>
            In read repair, a read that gets different values from several replicas sends the newest to those that are
            behind. In hinted handoff, another node keeps the writes for an unreachable replica, and delivers them when
            it returns.
          </p>
          <p>
            Both repair a missed write, as anti-entropy did in {lesson("the-lost-message")}. Neither replaces it,
            because some keys are never read, and a hint can be lost. The write-back of {lesson("new-then-old")} is like a read
            repair that the reader waits for.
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
