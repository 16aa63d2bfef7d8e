------------------------------- MODULE Recovery -------------------------------
(***************************************************************************)
(* An authority has lost all its validators, and both registrars have      *)
(* signed who takes their place (docs/contribute/design.md#recovery-of-an-authority). *)
(*                                                                         *)
(* The lost machines may be gone, or live on: here they go on voting,      *)
(* leading and acknowledging as ever, which covers both.  Everybody who is *)
(* left is told at some time, or never.  What is committed by whomever     *)
(* must stay, in one history.                                              *)
(*                                                                         *)
(* Logs, disks, votes and what was said are those of Comity.tla; only who  *)
(* elects, who commits and who is heard is said anew.  Nobody lies.        *)
(***************************************************************************)
EXTENDS Comity

CONSTANTS
    Lost,           \* all voters of one authority
    Appointed,      \* who takes their place; in no log before
    Asks            \* who may campaign in which term, as <<term, machine>>: all, or the parts of a scenario

VARIABLES
    told            \* of each machine: the term from which on it knows of the recovery; 0 if it does not

all == <<vars, told>>

Left  == GenesisNew \ Lost
After == Left \cup Appointed
Recovery(t) == [term |-> t, kind |-> "change", data |-> "recovery", new |-> After, old |-> Left]

Has(s) == \E i \in DOMAIN s : s[i].data = "recovery"
\* Who elects this machine: its log says so, or a recovery that is in no log yet.
Electorate(n, m) == IF told[n] # 0 /\ ~Has(m.log) THEN [new |-> After, old |-> Left] ELSE Configuration(m.log)

\* Who is left of the old voters decides unanimously: their half is the one that lacks an authority.
Enough(Q, voters) ==
    IF EachAuthority(voters) THEN Majority(Q, voters) ELSE Broken = "the_new_alone_decide" \/ voters \subseteq Q
ElectsNow(Q, c)   == \A voters \in Halves(c) : Enough(Q, voters)
CommitsNow(Q, c)  == \A voters \in Halves(c) :
    Enough(Q, voters) /\ (EachAuthority(voters) => EachAuthority(Q \cap voters))

TakesPart(n, m) == told[n] # 0 \/ Has(m.log)
\* The lost speak to whom they know, and are heard by whoever does not know that they are lost.
Hears(n, m, other) == other \notin Lost \/
    (n \in GenesisNew /\ (Broken = "the_lost_are_heard" \/ ~TakesPart(n, m)))

\* Of those who are left, only votes count that were given in the knowledge of the recovery.
Counts(g, c) ==
    \/ c.old = {} \/ EachAuthority(c.old) \/ g.from \notin Left
    \/ (told[g.from] # 0 /\ told[g.from] <= g.term)
Votes(n, t, c) == {g.from : g \in {g \in granted : g.term = t /\ g.to = n /\ Counts(g, c)}}

MayCampaign(n, m) == n \in Voters(Electorate(n, m)) /\ (n \in Lost => ~Has(m.log))

Opens(n, m) == [m EXCEPT !.role = "leader",
                         !.log = @ \o <<IF told[n] # 0 /\ ~Has(@) THEN Recovery(m.term) ELSE Empty(m.term)>>]

CommitsAt(n, m, i) ==
    /\ Leads(m) /\ i > reigns[m.term][n].committed /\ i <= Len(m.log) /\ m.log[i].term = m.term
    /\ CommitsNow(Holders(n, m.term, i), Configuration(m.log))

HearNow(n, m) == \E t \in {t \in Terms : t >= m.term}, leader \in Honest :
    /\ CanHear(n, m, t, leader) /\ Hears(n, m, leader)
    /\ LET theirs == reigns[t][leader].log
       IN  \E j \in 0..Len(theirs) :
             LET matching == {p \in Floor(m)..Len(m.log) : CanReceive(m, theirs, p, j)}
                 after == AfterReceive(m, t, leader, Max(matching), j)
             IN  matching # {} /\ after # m /\ RememberAndPersist(n, after)

Usual(n, m) ==
    \/ ~Synced(n) /\ Persist(n, m)
    \/ Crash(n)
    \/ \E t \in Terms :
          /\ t > m.term /\ <<t, n>> \in Asks /\ ~Leads(m) /\ MayCampaign(n, m)
          /\ RememberAndPersist(n, AfterCampaign(n, m, t))
    \/ \E r \in requests : (r.term > m.term \/ m.vote # r.by) /\ Hears(n, m, r.by) /\ CanGrant(n, m, r)
          /\ RememberAndPersist(n, AfterGrant(m, r))
    \/ /\ Room(m) /\ m.role = "candidate"
       /\ ElectsNow(Votes(n, m.term, Electorate(n, m)), Electorate(n, m))
       /\ RememberAndSend(n, Opens(n, m), Len(m.ledger))
    \/ Room(m) /\ Leads(m) /\ DataIn(m.log) < MaxData /\ RememberAndSend(n, Extended(m, Data(m.term, n)), 0)
    \/ Room(m) /\ CanLeaveJoint(n, m)
          /\ RememberAndSend(n, Extended(m, Change(m.term, Configuration(m.log).new, {})), 0)
    \/ \E i \in 1..Len(m.log) :
          /\ CommitsAt(n, m, i)
          /\ reigns' = [reigns EXCEPT ![m.term][n].committed = i]
          /\ UNCHANGED <<memory, disk, requests, granted, signed, crashes>>
    \/ HearNow(n, m)
    \/ LET i == Executable(n, m) IN i > Len(m.ledger) /\ ExecuteTo(n, i)

\* Between two terms: within one, nobody is to follow a leader whom only some of its voters listen to.
Tell(n, m) ==
    /\ n \in Left /\ told[n] = 0 /\ m.term < MaxTerm
    /\ told' = [told EXCEPT ![n] = m.term + 1]
    /\ RememberAndPersist(n, EnterTerm(m, m.term + 1))

Begin == Init /\ told = [n \in Honest |-> 0]
Go == \E n \in Honest : (Usual(n, memory[n]) /\ UNCHANGED told) \/ Tell(n, memory[n])
Goes == Begin /\ [][Go]_all

\* Whoever leads and is not lost has all that anybody has committed before.
LeadersHaveWhatWasCommitted == \A a, b \in Reigns :
    (a[1] < b[1] /\ b[2] \notin Lost) => IsPrefix(CommittedOf(a), reigns[b[1]][b[2]].log)

\* For whoever wants to see that it gets that far: not so.
NeverRecovered == \A r \in Reigns : ~Has(CommittedOf(r))

===============================================================================
