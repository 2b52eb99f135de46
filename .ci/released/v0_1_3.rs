// @generated from 4a899b2e by generate.py. Do not edit.
use super::*;
const _: fn(&str) -> String = basics::quoted;
fn _4<Op>(it: &checkers::Interval<Op>) { match it { checkers::Interval { op, begins, ends, .. } => typed!(op: Op, begins: u64, ends: Option<u64>) } }
fn _5<Op>(it: &checkers::Interval<Op>) { let checkers::Interval { op: _, begins: _, ends: _ } = it; }
fn _6<Op>(it: checkers::oracle::Interval<Op>) -> checkers::Interval<Op> { it }
fn _7<Op>(it: checkers::engines::oracle::Interval<Op>) -> checkers::Interval<Op> { it }
fn _8<Me: checkers::Model>() -> fn(&Me, &[checkers::Interval<&<Me as checkers::Model>::Op>]) -> Vec<usize> { <Me as checkers::Model>::redundant }
fn _9<Me: checkers::Model>() -> fn(&Me, &[checkers::Interval<<Me as checkers::Model>::Op>]) -> Vec<[usize; 2]> { <Me as checkers::Model>::round_trips }
fn _10<Me: checkers::Model>() -> fn(&Me, &<Me as checkers::Model>::State, &[checkers::Interval<<Me as checkers::Model>::Op>]) -> Option<checkers::RegisterView> { <Me as checkers::Model>::register_view }
fn _11<Me: checkers::Model>() -> fn(&Me, &<Me as checkers::Model>::State, &[checkers::Interval<<Me as checkers::Model>::Op>]) -> Option<checkers::Monitored> { <Me as checkers::Model>::monitor }
fn _12<Me: checkers::Model>() -> fn(&Me, &<Me as checkers::Model>::State, &[checkers::Interval<<Me as checkers::Model>::Op>], &dyn Fn() -> bool) -> Option<checkers::Monitored> { <Me as checkers::Model>::monitor_until }
fn _13<Me: checkers::Model>() -> fn(&Me, &<Me as checkers::Model>::State, &[checkers::Interval<<Me as checkers::Model>::Op>], &dyn Fn() -> bool) -> (Option<checkers::Monitored>, Option<checkers::RegisterView>) { <Me as checkers::Model>::views }
fn _14<Me: checkers::Model>() -> fn(&Me, &[Vec<checkers::Interval<<Me as checkers::Model>::Op>>]) -> Vec<checkers::Proposal> { <Me as checkers::Model>::propose }
fn _15(it: &checkers::Proposal) { use checkers::Proposal as It; match it { It::Order { 0: _0, .. } => typed!(_0: Vec<usize>), It::Refuted => {}, It::Undecided => {}, _ => {} } }
fn _16(it: &checkers::Proposal) { use checkers::Proposal as It; let (It::Order(_) | It::Refuted | It::Undecided | _) = it; }
fn _17<'a>(it: &checkers::analyses::AnalysisContext<'a>) { match it { checkers::analyses::AnalysisContext { initial, linearizable, settled_index, isolation, consistency, limits, cancel, is_foreign, forbids_stale_reads, negative_balances, total_amount, accounts, ww_deps, .. } => typed!(initial: Option<&'a histories::Value>, linearizable: Option<checkers::Verdict>, settled_index: Option<u64>, isolation: &'a [checkers::analyses::IsolationModel], consistency: &'a [checkers::Consistency], limits: &'a checkers::Limits, cancel: &'a checkers::Cancel, is_foreign: bool, forbids_stale_reads: bool, negative_balances: bool, total_amount: Option<i64>, accounts: &'a [String], ww_deps: bool) } }
numbered!(checkers::analyses::IsolationModel: ReadUncommitted = 0, ReadCommitted = 1, SnapshotIsolation = 2, RepeatableRead = 3, Serializable = 4, StrictSerializable = 5, StrongSessionSerializable = 6, StrongSessionSnapshotIsolation = 7, StrongSnapshotIsolation = 8, ReadAtomic = 9, Causal = 10, Pram = 11, MonotonicReads = 12, MonotonicWrites = 13, ReadYourWrites = 14, WritesFollowReads = 15, MonotonicAtomicView = 16, CursorStability = 17, MonotonicView = 18, MonotonicSnapshotRead = 19, ConsistentView = 20, ForwardConsistentView = 21, UpdateSerializable = 22, CausalCerone = 23, UpdateAtomic = 24, ParallelSnapshotIsolation = 25, Prefix = 26, ViewSerializable = 27, StrongSessionReadUncommitted = 28, StrongSessionReadCommitted = 29, StrongReadUncommitted = 30, StrongReadCommitted = 31, AwditReadCommitted = 32, AwditReadAtomic = 33, AwditCausal = 34, SessionSerializable = 35, Sequential = 36, Linearizable = 37);
fn _19(it: &checkers::analyses::IsolationModel) { use checkers::analyses::IsolationModel as It; let (It::ReadUncommitted | It::ReadCommitted | It::SnapshotIsolation | It::RepeatableRead | It::Serializable | It::StrictSerializable | It::StrongSessionSerializable | It::StrongSessionSnapshotIsolation | It::StrongSnapshotIsolation | It::ReadAtomic | It::Causal | It::Pram | It::MonotonicReads | It::MonotonicWrites | It::ReadYourWrites | It::WritesFollowReads | It::MonotonicAtomicView | It::CursorStability | It::MonotonicView | It::MonotonicSnapshotRead | It::ConsistentView | It::ForwardConsistentView | It::UpdateSerializable | It::CausalCerone | It::UpdateAtomic | It::ParallelSnapshotIsolation | It::Prefix | It::ViewSerializable | It::StrongSessionReadUncommitted | It::StrongSessionReadCommitted | It::StrongReadUncommitted | It::StrongReadCommitted | It::AwditReadCommitted | It::AwditReadAtomic | It::AwditCausal | It::SessionSerializable | It::Sequential | It::Linearizable | _) = it; }
use checkers::keys as _;
const _: fn(&histories::Operations<'_>) -> u64 = checkers::keys::count;
const _: fn(&histories::Operations<'_>) -> u64 = checkers::keys::count_in_steps;
fn _23<M: checkers::Model>() -> fn(&M, &M::State, &[checkers::Interval<M::Op>], u64) -> Option<bool> { checkers::oracle::is_linearizable::<M> }
fn _24<M: checkers::Model>() -> fn(&M, &M::State, &[checkers::Interval<M::Op>], u64) -> Option<bool> { checkers::engines::oracle::is_linearizable::<M> }
use checkers::raft as _;
numbered!(checkers::raft::Changes: OnAppend = 0, OnApply = 1);
fn _27(it: &checkers::raft::Changes) { use checkers::raft::Changes as It; let (It::OnAppend | It::OnApply | _) = it; }
fn _28(it: &checkers::raft::Cited) { match it { checkers::raft::Cited { node, text, earliest_ns, time_ns, file, line, location, .. } => typed!(node: String, text: String, earliest_ns: Option<u64>, time_ns: Option<u64>, file: String, line: u64, location: Option<String>) } }
fn _29(it: &checkers::raft::Frame) { match it { checkers::raft::Frame { event, message, state, .. } => typed!(event: checkers::raft::Cited, message: Option<(String, String)>, state: checkers::raft::NodeState) } }
const _: usize = checkers::raft::LINE_BYTES_MAX;
fn _31(it: &checkers::raft::Milestone) { use checkers::raft::Milestone as It; match it { It::Role { 0: _0, 1: _1, .. } => typed!(_0: checkers::raft::Role, _1: u64), It::Vote { 0: _0, 1: _1, .. } => typed!(_0: String, _1: u64), It::SnapshotTaken => {}, It::SnapshotSent => {}, It::SnapshotInstalled => {}, _ => {} } }
fn _32(it: &checkers::raft::Milestone) { use checkers::raft::Milestone as It; let (It::Role(_, _) | It::Vote(_, _) | It::SnapshotTaken | It::SnapshotSent | It::SnapshotInstalled | _) = it; }
fn _33(it: &checkers::raft::NodeState) { match it { checkers::raft::NodeState { node, role, term, commit, applied, snapshot, synced, log, .. } => typed!(node: String, role: checkers::raft::Role, term: u64, commit: u64, applied: u64, snapshot: u64, synced: Option<u64>, log: Vec<checkers::raft::Span>) } }
fn _34<'a>(it: &checkers::raft::Observation<'a>) { use checkers::raft::Observation as It; match it { It::Term { 0: _0, .. } => typed!(_0: u64), It::Leads { 0: _0, .. } => typed!(_0: u64), It::Vote { 0: _0, 1: _1, .. } => typed!(_0: &'a str, _1: u64), _ => {} } }
fn _35<'a>(it: &checkers::raft::Observation<'a>) { use checkers::raft::Observation as It; let (It::Term(_) | It::Leads(_) | It::Vote(_, _) | _) = it; }
numbered!(checkers::raft::Role: Follower = 0, PreCandidate = 1, Candidate = 2, Leader = 3);
fn _37(it: &checkers::raft::Role) { use checkers::raft::Role as It; let (It::Follower | It::PreCandidate | It::Candidate | It::Leader | _) = it; }
numbered!(checkers::raft::Rule: MonotonicTerms = 0, OneVotePerTerm = 1, DurableVote = 2, DurableCandidacy = 3, UpToDateVote = 4, ElectionQuorum = 5, OnlyLeaderAppends = 6, LeaderAppendOnly = 7, RejectOldTerm = 8, ConsistencyCheck = 9, TruncateOnConflict = 10, DurableAck = 11, CommitQuorum = 12, CommitOwnTerm = 13, FollowerCommit = 14, ApplyCommitted = 15, ApplyInOrder = 16, AnswerCommitted = 17, SnapshotCommitted = 18, RestoreForward = 19, LogFollowsSnapshot = 20, CompactAfterSnapshot = 21, OneChangeAtATime = 22, ChangeAfterOwnCommit = 23, QuorumsOverlap = 24, ReadIndex = 25, RecoverSynced = 26, OneLeaderPerTerm = 27, LogMatching = 28, LeaderCompleteness = 29, KeepCommitted = 30, StateMachineSafety = 31, FreshRead = 32);
fn _39(it: &checkers::raft::Rule) { use checkers::raft::Rule as It; let (It::MonotonicTerms | It::OneVotePerTerm | It::DurableVote | It::DurableCandidacy | It::UpToDateVote | It::ElectionQuorum | It::OnlyLeaderAppends | It::LeaderAppendOnly | It::RejectOldTerm | It::ConsistencyCheck | It::TruncateOnConflict | It::DurableAck | It::CommitQuorum | It::CommitOwnTerm | It::FollowerCommit | It::ApplyCommitted | It::ApplyInOrder | It::AnswerCommitted | It::SnapshotCommitted | It::RestoreForward | It::LogFollowsSnapshot | It::CompactAfterSnapshot | It::OneChangeAtATime | It::ChangeAfterOwnCommit | It::QuorumsOverlap | It::ReadIndex | It::RecoverSynced | It::OneLeaderPerTerm | It::LogMatching | It::LeaderCompleteness | It::KeepCommitted | It::StateMachineSafety | It::FreshRead | _) = it; }
fn _40(it: &checkers::raft::Settings) { match it { checkers::raft::Settings { changes, waive, shared_clock, .. } => typed!(changes: checkers::raft::Changes, waive: Vec<checkers::raft::Rule>, shared_clock: bool) } }
fn _41(it: &checkers::raft::Span) { match it { checkers::raft::Span { term, first, last, .. } => typed!(term: u64, first: u64, last: u64) } }
fn _42(it: &checkers::raft::Summary) { match it { checkers::raft::Summary { events, nodes, checked, unchecked, waived, defects, remarks, .. } => typed!(events: u64, nodes: Vec<String>, checked: Vec<checkers::raft::Rule>, unchecked: Vec<checkers::raft::Unchecked>, waived: Vec<checkers::raft::Rule>, defects: Vec<String>, remarks: Vec<String>) } }
fn _43(it: &checkers::raft::Unchecked) { match it { checkers::raft::Unchecked { rule, needs, .. } => typed!(rule: checkers::raft::Rule, needs: Vec<String>) } }
fn _44(it: &checkers::raft::Violation) { match it { checkers::raft::Violation { rule, node, text, position, evidence, before, frames, .. } => typed!(rule: checkers::raft::Rule, node: String, text: String, position: u64, evidence: Vec<checkers::raft::Cited>, before: Vec<checkers::raft::NodeState>, frames: Vec<checkers::raft::Frame>) } }
fn _45(it: &checkers::results::Counterexample) { match it { checkers::results::Counterexample { pattern, key, core, is_abridged, culprit, any_start, prefix_events, confirmed, minimal, explanation, guarantees, descriptions, .. } => typed!(pattern: Option<checkers::Pattern>, key: Option<histories::Value>, core: Vec<checkers::CoreOperation>, is_abridged: bool, culprit: usize, any_start: bool, prefix_events: u64, confirmed: bool, minimal: bool, explanation: Vec<String>, guarantees: Option<checkers::Guarantees>, descriptions: BTreeMap<u64, String>) } }
const _: fn(&checkers::raft::Checker, usize) -> Option<checkers::raft::NodeState> = <checkers::raft::Checker>::state;
const _: fn(&checkers::raft::Violation) -> Option<u64> = <checkers::raft::Violation>::time_ns;
const _: fn(&mut checkers::raft::Checker) -> Option<usize> = <checkers::raft::Checker>::advance;
const _: fn(&mut checkers::raft::Checker) -> Vec<(usize, checkers::raft::Milestone)> = <checkers::raft::Checker>::take_milestones;
const _: fn(&mut checkers::raft::Checker) -> Vec<checkers::raft::Violation> = <checkers::raft::Checker>::take_violations;
const _: fn(&mut checkers::raft::Checker) -> checkers::raft::Summary = <checkers::raft::Checker>::finish;
const _: fn(&mut checkers::raft::Checker) = <checkers::raft::Checker>::drain;
const _: fn(&mut checkers::raft::Checker, usize) = <checkers::raft::Checker>::end;
const _: fn(&mut checkers::raft::Checker, usize, &str) = <checkers::raft::Checker>::push_gap;
const _: fn(&mut checkers::raft::Checker, usize, &str, Option<std::ops::RangeInclusive<u64>>) = <checkers::raft::Checker>::push;
const _: fn(&mut checkers::raft::Observer, usize, &str, checkers::raft::Observation<'_>) -> Option<usize> = <checkers::raft::Observer>::observe;
const _: fn(Vec<checkers::raft::Source>) -> checkers::raft::Checker = <checkers::raft::Checker>::new;
const _: fn(checkers::analyses::IsolationModel) -> &'static str = <checkers::analyses::IsolationModel>::as_str;
const _: fn(checkers::analyses::IsolationModel) -> bool = <checkers::analyses::IsolationModel>::needs_sessions;
const _: fn(checkers::analyses::IsolationModel) -> checkers::Consistency = <checkers::Consistency>::implied_by;
const _: fn(checkers::raft::Rule) -> &'static str = <checkers::raft::Rule>::source;
const _: fn(checkers::raft::Rule) -> &'static str = <checkers::raft::Rule>::statement;
const _: fn(checkers::raft::Rule) -> bool = <checkers::raft::Rule>::is_harm;
const _: fn(checkers::raft::Rule) -> bool = <checkers::raft::Rule>::rests_on_own_disk;
const _: fn(checkers::raft::Rule) -> checkers::raft::Observer = <checkers::raft::Observer>::of;
const _: fn(checkers::raft::Source, &str) -> checkers::raft::Source = <checkers::raft::Source>::of_node;
fn _67() -> impl Iterator<Item = checkers::analyses::IsolationModel> + Clone { <checkers::analyses::IsolationModel>::all() }
fn _68(a0: impl Into<String>, a1: checkers::raft::Settings) -> checkers::raft::Source { <checkers::raft::Source>::file(a0, a1) }
fn _69(it: &'static str) -> impl From<checkers::Consistency> + From<checkers::Pattern> + From<checkers::Verdict> + From<checkers::analyses::Analysis> + From<checkers::analyses::IsolationModel> + From<checkers::models::ModelKind> + From<checkers::raft::Changes> + From<checkers::raft::Rule> { it }
fn _70(it: checkers::Consistency) -> impl Clone + Copy + Debug + Default + Display + Eq + Ord + PartialEq + PartialOrd + RefUnwindSafe + Send + Sync + TryFrom<checkers::analyses::IsolationModel, Error = basics::TooNew> + Unpin + UnwindSafe + basics::Released<Successor = checkers::analyses::IsolationModel, Error = basics::TooNew> + std::str::FromStr<Err = checkers::UnknownConsistency> + strum::VariantArray { it }
fn _71(it: checkers::Proposal) -> impl Clone + Debug + Eq + PartialEq { it }
fn _72(it: checkers::analyses::IsolationModel) -> impl Clone + Copy + Debug + Default + Display + Eq + From<checkers::Consistency> + Ord + PartialEq + PartialOrd + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + std::str::FromStr<Err = checkers::UnknownConsistency> + strum::VariantArray { it }
fn _73(it: checkers::raft::Changes) -> impl Clone + Copy + Debug + Default + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize + strum::VariantArray { it }
fn _74(it: checkers::raft::Checker) -> impl Debug + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe { it }
fn _75(it: checkers::raft::Cited) -> impl Clone + Debug + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _76(it: checkers::raft::Frame) -> impl Clone + Debug + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _77(it: checkers::raft::Milestone) -> impl Clone + Debug + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe { it }
fn _78(it: checkers::raft::NodeState) -> impl Clone + Debug + Default + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _79(it: checkers::raft::Observer) -> impl Debug + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe { it }
fn _80(it: checkers::raft::Role) -> impl Clone + Copy + Debug + Default + Display + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _81(it: checkers::raft::Rule) -> impl Clone + Copy + Debug + Display + Eq + Ord + PartialEq + PartialOrd + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize + std::hash::Hash + strum::VariantArray { it }
fn _82(it: checkers::raft::Settings) -> impl Clone + Debug + Default + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe { it }
fn _83(it: checkers::raft::Source) -> impl Debug + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe { it }
fn _84(it: checkers::raft::Span) -> impl Clone + Copy + Debug + Default + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _85(it: checkers::raft::Summary) -> impl Clone + Debug + Default + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _86(it: checkers::raft::Unchecked) -> impl Clone + Debug + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _87(it: checkers::raft::Violation) -> impl Clone + Debug + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _88<'_derivative_strum>(it: &'static str) -> impl From<&'_derivative_strum checkers::Consistency> + From<&'_derivative_strum checkers::Pattern> + From<&'_derivative_strum checkers::Verdict> + From<&'_derivative_strum checkers::analyses::IsolationModel> + From<&'_derivative_strum checkers::raft::Changes> + From<&'_derivative_strum checkers::raft::Rule> { it }
fn _89<'a>(it: checkers::raft::Observation<'a>) -> impl Clone + Copy + Debug + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe { it }
fn _90<'de>(it: checkers::raft::Changes) -> impl serde::de::Deserialize<'de> { it }
fn _91<'de>(it: checkers::raft::Cited) -> impl serde::de::Deserialize<'de> { it }
fn _92<'de>(it: checkers::raft::Frame) -> impl serde::de::Deserialize<'de> { it }
fn _93<'de>(it: checkers::raft::NodeState) -> impl serde::de::Deserialize<'de> { it }
fn _94<'de>(it: checkers::raft::Role) -> impl serde::de::Deserialize<'de> { it }
fn _95<'de>(it: checkers::raft::Rule) -> impl serde::de::Deserialize<'de> { it }
fn _96<'de>(it: checkers::raft::Span) -> impl serde::de::Deserialize<'de> { it }
fn _97<'de>(it: checkers::raft::Summary) -> impl serde::de::Deserialize<'de> { it }
fn _98<'de>(it: checkers::raft::Unchecked) -> impl serde::de::Deserialize<'de> { it }
fn _99<'de>(it: checkers::raft::Violation) -> impl serde::de::Deserialize<'de> { it }
fn _100<Op: Clone>(it: checkers::Interval<Op>) -> impl Clone { it }
fn _101<Op: Debug>(it: checkers::Interval<Op>) -> impl Debug { it }
fn _102<Op: Eq>(it: checkers::Interval<Op>) -> impl Eq { it }
fn _103<Op: PartialEq>(it: checkers::Interval<Op>) -> impl PartialEq { it }
fn _104<Op>(it: checkers::Interval<Op>) -> impl RefUnwindSafe where Op: RefUnwindSafe { it }
fn _105<Op>(it: checkers::Interval<Op>) -> impl Send where Op: Send { it }
fn _106<Op>(it: checkers::Interval<Op>) -> impl Sync where Op: Sync { it }
fn _107<Op>(it: checkers::Interval<Op>) -> impl Unpin where Op: Unpin { it }
fn _108<Op>(it: checkers::Interval<Op>) -> impl UnwindSafe where Op: UnwindSafe { it }
fn _109(it: &cluster::ClusterOptions) { match it { cluster::ClusterOptions { teardown, restarts, joining, ordered_disks, supervision, names, localhost, programs, .. } => typed!(teardown: cluster::Teardown, restarts: BTreeMap<faults::Name, Vec<cluster::NodeCommand>>, joining: BTreeMap<faults::Name, cluster::Joining>, ordered_disks: bool, supervision: cluster::Supervision, names: Option<cluster::network::NameOptions>, localhost: BTreeMap<faults::Name, Vec<u16>>, programs: cluster::ProgramNames) } }
const _: &str = cluster::DISK_GAPS_LOG;
use cluster::crash as _;
numbered!(cluster::crash::Class: MemoryError = 0, Exhaustion = 1, Warning = 2, Stop = 3);
fn _113(it: &cluster::crash::Class) { use cluster::crash::Class as It; let (It::MemoryError | It::Exhaustion | It::Warning | It::Stop | _) = it; }
fn _114(it: &cluster::crash::Crash) { match it { cluster::crash::Crash { message, frame, class, .. } => typed!(message: String, frame: Option<String>, class: cluster::crash::Class) } }
fn _115(it: &cluster::crash::Report) { match it { cluster::crash::Report { crash, time, lines, .. } => typed!(crash: cluster::crash::Crash, time: u64, lines: Vec<String>) } }
const _: fn(&[String]) -> String = cluster::crash::quoted;
use cluster::raft_trace as _;
const _: &str = cluster::raft_trace::FILE;
fn _119(it: &cluster::remote::HostOptions) { match it { cluster::remote::HostOptions { teardown, programs, disk_faults, ordered_disks, seed, own_data_dir, keep_data, capture_bytes, supervision, .. } => typed!(teardown: cluster::Teardown, programs: cluster::ProgramNames, disk_faults: bool, ordered_disks: bool, seed: u64, own_data_dir: bool, keep_data: bool, capture_bytes: Option<u32>, supervision: cluster::Supervision) } }
const _: fn(&cluster::Cluster, &str) -> Option<cluster::NodeExit> = <cluster::Cluster>::exit_of;
const _: fn(&cluster::NodeExit) -> Option<cluster::crash::Crash> = <cluster::NodeExit>::crash;
const _: fn(&cluster::NodeExit) -> Option<cluster::crash::Crash> = <cluster::NodeExit>::error;
const _: fn(&cluster::crash::Crash) -> String = <cluster::crash::Crash>::identity;
const _: fn(&cluster::network::Network, &[faults::Name]) -> Option<Vec<Vec<u64>>> = <cluster::network::Network>::traffic;
const _: fn(&cluster::network::Network, &str) -> BTreeSet<std::net::SocketAddr> = <cluster::network::Network>::listeners;
const _: fn(&mut cluster::crash::Reader) -> Vec<cluster::crash::Report> = <cluster::crash::Reader>::finish;
const _: fn(&mut cluster::crash::Reader, &str, u64) -> Vec<cluster::crash::Report> = <cluster::crash::Reader>::push;
fn _128(it: cluster::crash::Class) -> impl Clone + Copy + Debug + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _129(it: cluster::crash::Crash) -> impl Clone + Debug + Display + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _130(it: cluster::crash::Reader) -> impl Debug + Default + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe { it }
fn _131(it: cluster::crash::Report) -> impl Debug + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe { it }
fn _132<'de>(it: cluster::crash::Class) -> impl serde::de::Deserialize<'de> { it }
fn _133<'de>(it: cluster::crash::Crash) -> impl serde::de::Deserialize<'de> { it }
fn _134<Me: exact::Switch>() -> fn(&Me, usize, u16) -> Option<std::net::Ipv4Addr> { <Me as exact::Switch>::behind_loopback }
fn _135<Me: exact::Switch>() -> fn(&Me, usize) -> Option<std::ops::Range<u16>> { <Me as exact::Switch>::free_ports }
use exact::debugger as _;
fn _137(it: &exact::debugger::Aborted) { use exact::debugger::Aborted as It; match it { It::Interrupted => {}, It::Ended { 0: _0, .. } => typed!(_0: u64), It::Failed { 0: _0, .. } => typed!(_0: basics::Error), _ => {} } }
fn _138(it: &exact::debugger::Aborted) { use exact::debugger::Aborted as It; let (It::Interrupted | It::Ended(_) | It::Failed(_)) = it; }
numbered!(exact::debugger::Farewell: Detach = 0, Kill = 1);
fn _140(it: &exact::debugger::Farewell) { use exact::debugger::Farewell as It; let (It::Detach | It::Kill) = it; }
fn _141(it: &exact::debugger::Halt) { match it { exact::debugger::Halt { slice, time_ns, thread, stepped, reason, .. } => typed!(slice: u64, time_ns: Option<u64>, thread: exact::debugger::Thread, stepped: u64, reason: exact::debugger::Reason) } }
fn _142(it: &exact::debugger::Halt) { let exact::debugger::Halt { slice: _, time_ns: _, thread: _, stepped: _, reason: _ } = it; }
fn _143(it: &exact::debugger::Reason) { use exact::debugger::Reason as It; match it { It::Reached => {}, It::Write { 0: _0, .. } => typed!(_0: exact::debugger::Written), It::Pause => {}, It::Trapped { 0: _0, .. } => typed!(_0: Vec<exact::debugger::Trap>), It::Crash { 0: _0, .. } => typed!(_0: i32), It::End => {}, _ => {} } }
fn _144(it: &exact::debugger::Reason) { use exact::debugger::Reason as It; let (It::Reached | It::Write(_) | It::Pause | It::Trapped(_) | It::Crash(_) | It::End) = it; }
fn _145(_: &dyn exact::debugger::Replays) {  }
fn _146<Me: exact::debugger::Replays>() -> fn(&Me) -> basics::Result<std::fs::File> { <Me as exact::debugger::Replays>::start }
fn _147<Me: exact::debugger::Replays>() -> fn(&Me) -> basics::Result<u64> { <Me as exact::debugger::Replays>::finish }
fn _148<Me: exact::debugger::Replays>() -> fn(&Me) -> bool { <Me as exact::debugger::Replays>::is_cancelled }
fn _149() { struct Mine<Me>(Me); impl<Me> exact::debugger::Replays for Mine<Me> { fn start(self: &Self) -> basics::Result<std::fs::File> { panic!() } fn finish(self: &Self) -> basics::Result<u64> { panic!() } fn is_cancelled(self: &Self) -> bool { panic!() } } }
fn _150(it: &exact::debugger::Run) { match it { exact::debugger::Run { traps, step, until_slice, until_ns, until_scope, writes, .. } => typed!(traps: Vec<exact::debugger::Trap>, step: Option<(i32, u64)>, until_slice: Option<u64>, until_ns: Option<u64>, until_scope: bool, writes: Option<exact::debugger::Writes>) } }
fn _151(it: &exact::debugger::Run) { let exact::debugger::Run { traps: _, step: _, until_slice: _, until_ns: _, until_scope: _, writes: _ } = it; }
fn _152(it: &exact::debugger::Scope) { match it { exact::debugger::Scope { hosts, program, .. } => typed!(hosts: Vec<String>, program: Option<PathBuf>) } }
fn _153(it: &exact::debugger::Scope) { let exact::debugger::Scope { hosts: _, program: _ } = it; }
fn _154(it: &exact::debugger::Sink) { use exact::debugger::Sink as It; match it { It::File { 0: _0, .. } => typed!(_0: PathBuf), It::Socket { local, peer, .. } => typed!(local: std::net::SocketAddrV4, peer: std::net::SocketAddrV4), _ => {} } }
fn _155(it: &exact::debugger::Sink) { use exact::debugger::Sink as It; let (It::File(_) | It::Socket { local: _, peer: _ }) = it; }
fn _156(it: &exact::debugger::Thread) { match it { exact::debugger::Thread { id, process, name, host, program, last_slice, .. } => typed!(id: i32, process: i32, name: String, host: String, program: PathBuf, last_slice: Option<u64>) } }
fn _157(it: &exact::debugger::Thread) { let exact::debugger::Thread { id: _, process: _, name: _, host: _, program: _, last_slice: _ } = it; }
fn _158<'a>(it: &exact::debugger::Timeline<'a>) { match it { exact::debugger::Timeline { scope, .. } => typed!(scope: exact::debugger::Scope) } }
fn _159(it: &exact::debugger::Trap) { use exact::debugger::Trap as It; match it { It::Breakpoint { address, code, .. } => typed!(address: u64, code: [u8; 4]), It::Watchpoint { address, length, on_reads, .. } => typed!(address: u64, length: u64, on_reads: bool), It::Crash => {}, _ => {} } }
fn _160(it: &exact::debugger::Trap) { use exact::debugger::Trap as It; let (It::Breakpoint { address: _, code: _ } | It::Watchpoint { address: _, length: _, on_reads: _ } | It::Crash) = it; }
numbered!(exact::debugger::Writes: ToFiles = 0, ToSockets = 1);
fn _162(it: &exact::debugger::Writes) { use exact::debugger::Writes as It; let (It::ToFiles | It::ToSockets) = it; }
fn _163(it: &exact::debugger::Written) { match it { exact::debugger::Written { descriptor, sink, text, .. } => typed!(descriptor: i32, sink: exact::debugger::Sink, text: String) } }
fn _164(it: &exact::debugger::Written) { let exact::debugger::Written { descriptor: _, sink: _, text: _ } = it; }
const _: fn(&mut exact::debugger::Timeline<'_>, &Path, &[String], std::fs::File) -> basics::Result<exact::debugger::Farewell> = exact::debugger::serve;
const _: fn(Duration, std::ops::Range<std::time::Instant>) -> Duration = exact::probe_pause;
use exact::relayed as _;
const _: &std::ffi::CStr = exact::relayed::SYNC;
const _: &std::ffi::CStr = exact::relayed::TMPFILE;
const _: fn(&exact::Settings, u64, std::process::Command, Box<dyn exact::Switch>, Option<std::fs::File>) -> basics::Result<u8> = exact::supervise_with_debugger;
const _: fn(&exact::debugger::Halt) -> String = <exact::debugger::Halt>::when;
fn _172(it: basics::Error) -> impl From<exact::debugger::Aborted> { it }
fn _173(it: exact::debugger::Aborted) -> impl Debug + From<basics::Error> + Send + Sync + Unpin { it }
fn _174(it: exact::debugger::Farewell) -> impl Clone + Copy + Debug + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe { it }
fn _175(it: exact::debugger::Halt) -> impl Clone + Debug + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _176(it: exact::debugger::Position) -> impl Clone + Debug + Default + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe { it }
fn _177(it: exact::debugger::Reason) -> impl Clone + Debug + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _178(it: exact::debugger::Run) -> impl Clone + Debug + Default + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _179(it: exact::debugger::Scope) -> impl Clone + Debug + Default + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _180(it: exact::debugger::Sink) -> impl Clone + Debug + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _181(it: exact::debugger::Thread) -> impl Clone + Debug + Default + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _182(it: exact::debugger::Trap) -> impl Clone + Copy + Debug + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _183(it: exact::debugger::Writes) -> impl Clone + Copy + Debug + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _184(it: exact::debugger::Written) -> impl Clone + Debug + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _185<'a>() -> fn(&'a dyn exact::debugger::Replays) -> basics::Result<exact::debugger::Timeline<'a>> { <exact::debugger::Timeline<'a>>::begin }
fn _186<'a>() -> fn(&mut exact::debugger::Timeline<'a>) -> basics::Result<Vec<exact::debugger::Thread>> { <exact::debugger::Timeline<'a>>::threads }
fn _187<'a>() -> fn(&mut exact::debugger::Timeline<'a>) -> basics::Result<Vec<exact::record::Stopped>> { <exact::debugger::Timeline<'a>>::leave }
fn _188<'a>() -> fn(&mut exact::debugger::Timeline<'a>, &exact::debugger::Position) -> basics::Result<(), exact::debugger::Aborted> { <exact::debugger::Timeline<'a>>::seek }
fn _189<'a>() -> fn(exact::debugger::Timeline<'a>) -> basics::Result<u64> { <exact::debugger::Timeline<'a>>::finish }
fn _190<'a>() -> for<'s> fn(&'s exact::debugger::Timeline<'a>) -> &'s exact::debugger::Halt { <exact::debugger::Timeline<'a>>::halt }
fn _191<'a>() -> for<'s> fn(&'s exact::debugger::Timeline<'a>) -> &'s exact::debugger::Position { <exact::debugger::Timeline<'a>>::position }
fn _192<'a>() -> for<'s> fn(&'s mut exact::debugger::Timeline<'a>, &exact::debugger::Run) -> basics::Result<&'s exact::debugger::Halt, exact::debugger::Aborted> { <exact::debugger::Timeline<'a>>::run }
fn _193<'a>(it: exact::debugger::Timeline<'a>) -> impl Unpin { it }
fn _194<'de>(it: exact::debugger::Halt) -> impl serde::de::Deserialize<'de> { it }
fn _195<'de>(it: exact::debugger::Reason) -> impl serde::de::Deserialize<'de> { it }
fn _196<'de>(it: exact::debugger::Run) -> impl serde::de::Deserialize<'de> { it }
fn _197<'de>(it: exact::debugger::Scope) -> impl serde::de::Deserialize<'de> { it }
fn _198<'de>(it: exact::debugger::Sink) -> impl serde::de::Deserialize<'de> { it }
fn _199<'de>(it: exact::debugger::Thread) -> impl serde::de::Deserialize<'de> { it }
fn _200<'de>(it: exact::debugger::Trap) -> impl serde::de::Deserialize<'de> { it }
fn _201<'de>(it: exact::debugger::Writes) -> impl serde::de::Deserialize<'de> { it }
fn _202<'de>(it: exact::debugger::Written) -> impl serde::de::Deserialize<'de> { it }
numbered!(faults::evidence::DiskGap: Tmpfile = 0, Attributes = 1, RenameFlags = 2, FallocateMode = 3, NoRelay = 4);
fn _204(it: &faults::evidence::DiskGap) { use faults::evidence::DiskGap as It; let (It::Tmpfile | It::Attributes | It::RenameFlags | It::FallocateMode | It::NoRelay | _) = it; }
const _: u64 = faults::scenario::COSTLY_LAG_WRITES;
numbered!(faults::scenario::Load: Any = 0, Writes = 1, Log = 2, Reads = 3, Dense = 4, Snapshots = 5);
fn _207(it: &faults::scenario::Load) { use faults::scenario::Load as It; let (It::Any | It::Writes | It::Log | It::Reads | It::Dense | It::Snapshots | _) = it; }
const _: u64 = faults::scenario::PATIENCE_MAX;
numbered!(faults::scenario::Scenario: SingleFaults = 0, Failover = 1, FailoverOnBadLinks = 2, SplitVote = 3, RestartInElection = 4, RestartAll = 5, DeposedLeader = 6, LongerLog = 7, LaggingFollower = 8, Figure8 = 9, PausedLeader = 10, UnheardLeader = 11, LateAnswers = 12, SlowClock = 13, LostReplies = 14, SlowDisks = 15, FailedSync = 16, TornLog = 17, DamagedLog = 18, LostVote = 19, OverlappingChanges = 20, RivalChanges = 21, SecondVote = 22, RivalCandidates = 23, ShiftingMajority = 24, KillStorm = 25, SlowVoter = 26, LateMessages = 27, CutSnapshot = 28, CrashAfterSnapshot = 29, SlowLeaderDisk = 30, CrashInService = 31, CrashInCatchUp = 32, CrashInElection = 33, CrashTogether = 34, LostFiles = 35, FailedTransfer = 36, UnheardTransfer = 37, QuickTransfers = 38, ForcedSnapshot = 39, ReplacedNode = 40, ForgottenChange = 41, UnheardPromotion = 42, CrashInSnapshot = 43, FailpointInService = 44, FailpointInCatchUp = 45, FailpointInElection = 46, ReadOnlyLeader = 47, SoleHolder = 48, PartialPartition = 49, CrashInCommand = 50, DeposedInTransfer = 51, FailedCommand = 52, CommandInSnapshot = 53, UnfinishedCommand = 54, SnapshotOverConflict = 55, SnapshotInCompaction = 56, EarlyAnswers = 57);
fn _210(it: &faults::scenario::Scenario) { use faults::scenario::Scenario as It; let (It::SingleFaults | It::Failover | It::FailoverOnBadLinks | It::SplitVote | It::RestartInElection | It::RestartAll | It::DeposedLeader | It::LongerLog | It::LaggingFollower | It::Figure8 | It::PausedLeader | It::UnheardLeader | It::LateAnswers | It::SlowClock | It::LostReplies | It::SlowDisks | It::FailedSync | It::TornLog | It::DamagedLog | It::LostVote | It::OverlappingChanges | It::RivalChanges | It::SecondVote | It::RivalCandidates | It::ShiftingMajority | It::KillStorm | It::SlowVoter | It::LateMessages | It::CutSnapshot | It::CrashAfterSnapshot | It::SlowLeaderDisk | It::CrashInService | It::CrashInCatchUp | It::CrashInElection | It::CrashTogether | It::LostFiles | It::FailedTransfer | It::UnheardTransfer | It::QuickTransfers | It::ForcedSnapshot | It::ReplacedNode | It::ForgottenChange | It::UnheardPromotion | It::CrashInSnapshot | It::FailpointInService | It::FailpointInCatchUp | It::FailpointInElection | It::ReadOnlyLeader | It::SoleHolder | It::PartialPartition | It::CrashInCommand | It::DeposedInTransfer | It::FailedCommand | It::CommandInSnapshot | It::UnfinishedCommand | It::SnapshotOverConflict | It::SnapshotInCompaction | It::EarlyAnswers | _) = it; }
fn _211<'a>(it: &faults::scenario::Staging<'a>) { match it { faults::scenario::Staging { scenarios, order, timing, every_kind, judges_liveness, judges_partial_partitions, steers_clients, trailing_writes, restart_drops_trailing, patience, events, points, failpoints, commands, .. } => typed!(scenarios: &'a BTreeSet<faults::scenario::Scenario>, order: &'a [faults::scenario::Scenario], timing: faults::Timing, every_kind: bool, judges_liveness: bool, judges_partial_partitions: bool, steers_clients: bool, trailing_writes: Option<u64>, restart_drops_trailing: bool, patience: &'a BTreeMap<faults::scenario::State, u64>, events: &'a [faults::schedule::Event], points: &'a [faults::kinds::Point], failpoints: &'a [String], commands: &'a [faults::scenario::Offer]) } }
numbered!(faults::scenario::State: FaultTookEffect = 0, LeaderChanged = 1, OldLeaderReturned = 2, ElectionFailed = 3, VoterRestarted = 4, AllRestarted = 5, WritesStranded = 6, LaggardNeeded = 7, OldLeaderAsked = 8, RepliesLost = 9, SnapshotInstalled = 10, SnapshotInterrupted = 11, UnsyncedLost = 12, SyncFailed = 13, WriteTorn = 14, FileDamaged = 15, CrashedAtOperation = 16, MembersChanged = 17, NodeReplaced = 18, TransferAsked = 19, CommandRan = 20, FailpointFired = 21, SoleHolderRestarted = 22);
fn _213(it: &faults::scenario::State) { use faults::scenario::State as It; let (It::FaultTookEffect | It::LeaderChanged | It::OldLeaderReturned | It::ElectionFailed | It::VoterRestarted | It::AllRestarted | It::WritesStranded | It::LaggardNeeded | It::OldLeaderAsked | It::RepliesLost | It::SnapshotInstalled | It::SnapshotInterrupted | It::UnsyncedLost | It::SyncFailed | It::WriteTorn | It::FileDamaged | It::CrashedAtOperation | It::MembersChanged | It::NodeReplaced | It::TransferAsked | It::CommandRan | It::FailpointFired | It::SoleHolderRestarted | _) = it; }
numbered!(faults::schedule::Operations: Reads = 0, Updates = 1);
fn _215(it: &faults::schedule::Operations) { use faults::schedule::Operations as It; let (It::Reads | It::Updates | _) = it; }
fn _216(it: &faults::schedule::Planned) { match it { faults::schedule::Planned { id, at_ms, after, delay_ms, for_ms, until, action, order, reach, targets_get, .. } => typed!(id: u64, at_ms: u64, after: Vec<faults::schedule::Condition>, delay_ms: u64, for_ms: u64, until: Vec<faults::schedule::Condition>, action: faults::kinds::Action, order: Vec<faults::Name>, reach: faults::aim::Reach, targets_get: Option<faults::schedule::Operations>) } }
const _: fn(faults::Timing, Option<u64>, u64) -> Option<u64> = <faults::Timing>::lag_writes;
const _: fn(faults::scenario::Scenario) -> faults::scenario::State = <faults::scenario::Scenario>::first_state;
fn _219(it: faults::evidence::DiskGap) -> impl Clone + Copy + Debug + Display + Eq + Ord + PartialEq + PartialOrd + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _220(it: faults::schedule::Operations) -> impl Clone + Copy + Debug + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _221<'de>(it: faults::evidence::DiskGap) -> impl serde::de::Deserialize<'de> { it }
fn _222<'de>(it: faults::schedule::Operations) -> impl serde::de::Deserialize<'de> { it }
fn _223(it: &histories::records::Origin) { match it { histories::records::Origin { assumptions, lacks_sessions, has_versions, reading, initial, .. } => typed!(assumptions: Vec<String>, lacks_sessions: bool, has_versions: bool, reading: Option<String>, initial: Option<histories::Value>) } }
const _: fn(&Path, Option<histories::Format>, &histories::records::Mapping) -> Result<(histories::History, histories::Format), histories::ReadError> = histories::records::open_as;
const _: fn(&histories::FaultSpan) -> Option<histories::Point> = <histories::FaultSpan>::acts_from;
const _: fn(&histories::Value) -> String = <histories::Value>::to_json;
const _: fn(&histories::records::Origin) -> bool = <histories::records::Origin>::has_literals;
const _: for<'s> fn(&'s histories::records::Origin, u64, &histories::Value) -> Option<&'s str> = <histories::records::Origin>::literal;
fn _229(a0: Duration, a1: histories::Encoding, a2: impl std::io::Write + Send + 'static, a3: &histories::Header, a4: impl Fn() -> u64 + Send + Sync + 'static, a5: Option<histories::Observer>) -> Result<histories::Recorder, histories::RecordError> { <histories::Recorder>::start_lingering(a0, a1, a2, a3, a4, a5) }
const _: fn(&maelstrom::Net, cluster::ExitCallback) = <maelstrom::Net>::on_exit;
const _: fn(&mut raft_kv::raft::Raft) = <raft_kv::raft::Raft>::start_trace;
const _: fn(&mut raft_kv::raft::Raft) = <raft_kv::raft::Raft>::trace_sync;
const _: fn(&mut raft_kv::raft::Raft, &[raft_kv::raft::Message]) = <raft_kv::raft::Raft>::trace_sends;
const _: fn(&mut raft_kv::raft::Raft, u64) = <raft_kv::raft::Raft>::trace_read;
const _: fn(bool, raft_kv::raft::Config, raft_kv::raft::Recovered, u64, raft_kv::raft::Time) -> Result<raft_kv::replica::Replica, raft_kv::replica::BadState> = <raft_kv::replica::Replica>::with_trace;
const _: for<'s> fn(&'s mut raft_kv::replica::Replica) -> &'s mut raft_kv::raft::Raft = <raft_kv::replica::Replica>::raft_mut;
fn _237(a0: &mut raft_kv::raft::Raft, a1: impl FnOnce(&str)) { <raft_kv::raft::Raft>::flush_trace(a0, a1) }
fn _238(it: &systems::definition::Crashes) { match it { systems::definition::Crashes { tolerate, .. } => typed!(tolerate: Vec<workloads::Pattern>) } }
fn _239(it: &systems::definition::Definition) { match it { systems::definition::Definition { name, about, workloads, options, faults, vary, login, client, tests, groups, client_group, nodes, program, image, copy, versions, ports, localhost, lists, files, prepare, teardown, node, beside, start, tls, ready, logs, crashes, documented, events, raft, roles, replicas, members, commands, failpoints, timing, snapshots, liveness, group, .. } => typed!(name: String, about: String, workloads: Vec<String>, options: BTreeMap<String, systems::definition::SystemOption>, faults: systems::definition::Faults, vary: systems::Vary, login: Option<systems::definition::Login>, client: workloads::clients::options::ClientOptions, tests: systems::definition::Tests, groups: BTreeMap<String, systems::definition::Group>, client_group: Option<String>, nodes: u64, program: systems::Program, image: Option<String>, copy: BTreeMap<String, String>, versions: BTreeMap<String, systems::ProgramVersion>, ports: BTreeMap<String, u16>, localhost: BTreeMap<String, systems::definition::NodePorts>, lists: BTreeMap<String, systems::List>, files: Vec<systems::File>, prepare: Vec<systems::definition::Step>, teardown: Vec<systems::definition::Step>, node: systems::definition::Node, beside: Vec<systems::definition::Step>, start: systems::definition::Start, tls: Option<systems::definition::Tls>, ready: systems::definition::Ready, logs: systems::Logs, crashes: systems::definition::Crashes, documented: Vec<systems::definition::Documented>, events: systems::definition::Events, raft: Option<systems::definition::Raft>, roles: Option<systems::definition::Roles>, replicas: Option<systems::definition::Replicas>, members: Option<systems::definition::Members>, commands: BTreeMap<String, systems::definition::FaultCommand>, failpoints: Option<systems::definition::Failpoints>, timing: systems::Times, snapshots: systems::definition::Snapshots, liveness: systems::definition::Liveness, group: Option<String>) } }
fn _240(it: &systems::definition::Documented) { match it { systems::definition::Documented { symptoms, behaviour, source, remedy, defaults, after_failure, .. } => typed!(symptoms: Vec<String>, behaviour: String, source: String, remedy: Option<String>, defaults: BTreeMap<String, String>, after_failure: bool) } }
fn _241(it: &systems::definition::Group) { match it { systems::definition::Group { after, names, aliases, faults, nodes, program, image, copy, versions, ports, localhost, lists, files, prepare, teardown, node, beside, start, tls, ready, logs, crashes, documented, events, raft, roles, replicas, members, commands, failpoints, timing, snapshots, liveness, .. } => typed!(after: Vec<String>, names: Vec<String>, aliases: Vec<String>, faults: systems::definition::Faults, nodes: u64, program: systems::Program, image: Option<String>, copy: BTreeMap<String, String>, versions: BTreeMap<String, systems::ProgramVersion>, ports: BTreeMap<String, u16>, localhost: BTreeMap<String, systems::definition::NodePorts>, lists: BTreeMap<String, systems::List>, files: Vec<systems::File>, prepare: Vec<systems::definition::Step>, teardown: Vec<systems::definition::Step>, node: systems::definition::Node, beside: Vec<systems::definition::Step>, start: systems::definition::Start, tls: Option<systems::definition::Tls>, ready: systems::definition::Ready, logs: systems::Logs, crashes: systems::definition::Crashes, documented: Vec<systems::definition::Documented>, events: systems::definition::Events, raft: Option<systems::definition::Raft>, roles: Option<systems::definition::Roles>, replicas: Option<systems::definition::Replicas>, members: Option<systems::definition::Members>, commands: BTreeMap<String, systems::definition::FaultCommand>, failpoints: Option<systems::definition::Failpoints>, timing: systems::Times, snapshots: systems::definition::Snapshots, liveness: systems::definition::Liveness) } }
fn _242(it: &systems::definition::Liveness) { match it { systems::definition::Liveness { pre_vote_and_check_quorum, when, .. } => typed!(pre_vote_and_check_quorum: bool, when: BTreeMap<String, String>) } }
fn _243(it: &systems::definition::Node) { match it { systems::definition::Node { name, args, args_of_first, args_of_others, args_of_each, args_of_new_cluster, env, working_dir, user, pass_option, restart, .. } => typed!(name: Option<String>, args: Vec<String>, args_of_first: Vec<String>, args_of_others: Vec<String>, args_of_each: Vec<Vec<String>>, args_of_new_cluster: Vec<String>, env: BTreeMap<String, String>, working_dir: Option<String>, user: Option<String>, pass_option: Vec<String>, restart: Option<systems::definition::Restart>) } }
fn _244(it: &systems::definition::NodePorts) { use systems::definition::NodePorts as It; match it { It::From { 0: _0, .. } => typed!(_0: u16), It::Each { 0: _0, .. } => typed!(_0: Vec<u16>), _ => {} } }
fn _245(it: &systems::definition::NodePorts) { use systems::definition::NodePorts as It; let (It::From(_) | It::Each(_) | _) = it; }
fn _246(it: &systems::definition::Probe) { use systems::definition::Probe as It; match it { It::Http { 0: _0, .. } => typed!(_0: systems::definition::HttpProbe), It::Tcp { 0: _0, .. } => typed!(_0: systems::definition::TcpProbe), It::Command { 0: _0, .. } => typed!(_0: Vec<String>), It::Client { 0: _0, .. } => typed!(_0: Vec<String>), It::Sql { 0: _0, .. } => typed!(_0: String), It::RaftTrace { .. } => typed!(), It::Grpc { 0: _0, .. } => typed!(_0: Box<workloads::clients::generic::Call>), It::Lines { 0: _0, .. } => typed!(_0: Box<workloads::clients::generic::Call>), It::Resp { 0: _0, .. } => typed!(_0: Box<workloads::clients::generic::Call>), _ => {} } }
fn _247(it: &systems::definition::Probe) { use systems::definition::Probe as It; let (It::Http(_) | It::Tcp(_) | It::Command(_) | It::Client(_) | It::Sql(_) | It::RaftTrace {  } | It::Grpc(_) | It::Lines(_) | It::Resp(_) | _) = it; }
fn _248(it: &systems::definition::Raft) { match it { systems::definition::Raft { changes, waive, optional, .. } => typed!(changes: checkers::raft::Changes, waive: Vec<checkers::raft::Rule>, optional: bool) } }
fn _249(it: &systems::definition::Ready) { match it { systems::definition::Ready { port, only_ask, ask, limit_ms, recovery_limit_ms, .. } => typed!(port: String, only_ask: bool, ask: Option<systems::definition::Probe>, limit_ms: u64, recovery_limit_ms: Option<u64>) } }
fn _250(it: &systems::definition::Snapshots) { match it { systems::definition::Snapshots { trailing_writes, restart_drops_trailing, .. } => typed!(trailing_writes: Option<systems::Setting>, restart_drops_trailing: bool) } }
fn _251(it: &systems::layout::GrpcRequests) { match it { systems::layout::GrpcRequests { field, port, table, .. } => typed!(field: String, port: String, table: workloads::clients::generic::Table) } }
const _: fn(&systems::definition::Definition) -> bool = <systems::definition::Definition>::infers_leader;
const _: fn(&systems::definition::Definition) -> bool = <systems::definition::Definition>::is_traced;
const _: fn(&systems::definition::Definition) -> bool = <systems::definition::Definition>::tells_of_snapshots;
const _: fn(&systems::definition::Definition, &BTreeMap<String, String>) -> Result<Option<u64>, systems::Problem> = <systems::definition::Definition>::trailing_writes;
const _: fn(&systems::definition::Definition, &BTreeMap<String, String>) -> bool = <systems::definition::Definition>::survives_partial_partitions;
const _: fn(&systems::definition::Definition, &str, usize) -> u16 = <systems::definition::Definition>::port_of;
const _: fn(&systems::definition::Definition, faults::schedule::Event) -> bool = <systems::definition::Definition>::shows;
const _: fn(&systems::definition::Definition, usize) -> Result<(), systems::Problem> = <systems::definition::Definition>::check_size;
const _: for<'s> fn(&'s systems::Scope) -> &'s BTreeMap<String, String> = <systems::Scope>::values;
const _: for<'s> fn(&'s systems::definition::Definition) -> Vec<(&'static str, String, &'s systems::definition::Probe)> = <systems::definition::Definition>::probes;
const _: for<'s> fn(&'s systems::definition::Probe) -> Option<(workloads::clients::generic::Transport, &'s workloads::clients::generic::Call)> = <systems::definition::Probe>::call;
fn _263(a0: &systems::Scope, a1: impl IntoIterator<Item: AsRef<str>>) -> basics::Result<Vec<String>> { <systems::Scope>::expand_all(a0, a1) }
fn _264(it: systems::definition::Crashes) -> impl Clone + Debug + Default + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _265(it: systems::definition::Documented) -> impl Clone + Debug + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _266(it: systems::definition::Liveness) -> impl Clone + Debug + Default + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _267(it: systems::definition::NodePorts) -> impl Clone + Debug + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _268(it: systems::definition::Raft) -> impl Clone + Debug + Default + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _269(it: systems::definition::Snapshots) -> impl Clone + Debug + Default + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _270(it: systems::layout::GrpcRequests) -> impl Debug + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe { it }
fn _271<'a>() -> fn(&systems::layout::Layout<'a>, systems::Scope, usize) -> systems::Scope { <systems::layout::Layout<'a>>::asking }
fn _272<'de>(it: systems::definition::Crashes) -> impl serde::de::Deserialize<'de> where systems::definition::Crashes: Default { it }
fn _273<'de>(it: systems::definition::Documented) -> impl serde::de::Deserialize<'de> { it }
fn _274<'de>(it: systems::definition::Liveness) -> impl serde::de::Deserialize<'de> where systems::definition::Liveness: Default { it }
fn _275<'de>(it: systems::definition::NodePorts) -> impl serde::de::Deserialize<'de> { it }
fn _276<'de>(it: systems::definition::Raft) -> impl serde::de::Deserialize<'de> where systems::definition::Raft: Default { it }
fn _277<'de>(it: systems::definition::Snapshots) -> impl serde::de::Deserialize<'de> where systems::definition::Snapshots: Default { it }
fn _278<'i>() -> fn(&systems::layout::Layout<'i>, &workloads::clients::options::ClientOptions) -> basics::Result<Vec<systems::layout::GrpcRequests>, systems::Problem> { <systems::layout::Layout<'i>>::grpc_requests }
fn _279<'i>() -> fn(&systems::layout::Layout<'i>, (workloads::clients::generic::Transport, &workloads::clients::generic::Call), &workloads::clients::options::ClientOptions) -> basics::Result<workloads::clients::generic::Table> { <systems::layout::Layout<'i>>::table_of }
fn _280<'s>(a0: &'s systems::definition::Definition) -> impl Iterator<Item = &'s str> + Clone { <systems::definition::Definition>::port_names(a0) }
fn _281(it: &whitewater::cli::args::BisectArgs) { match it { whitewater::cli::args::BisectArgs { plan, good, bad, build, binary, binaries, times, any, jobs, store, output, .. } => typed!(plan: PathBuf, good: Option<String>, bad: String, build: Option<String>, binary: Option<PathBuf>, binaries: Vec<PathBuf>, times: u64, any: bool, jobs: whitewater::cli::args::JobsArgs, store: whitewater::cli::args::StoreArgs, output: whitewater::cli::args::OutputArgs) } }
fn _282<Me: workloads::Client>() -> for<'s> fn(&'s Me) -> Option<&'s workloads::clients::generic::Response> { <Me as workloads::Client>::last_answer }
use workloads::clients::generic as _;
fn _284(it: &workloads::clients::generic::Answer) { match it { workloads::clients::generic::Answer { status, has, lacks, equals, matches, ok, is, to, .. } => typed!(status: _, has: Option<String>, lacks: Option<String>, equals: BTreeMap<String, serde_json::Value>, matches: Option<workloads::Pattern>, ok: Option<workloads::clients::http::Source>, is: Option<workloads::clients::generic::Meaning>, to: Option<workloads::clients::http::Source>) } }
fn _285(it: &workloads::clients::generic::Call) { match it { workloads::clients::generic::Call { method, json, proto, send, until, command, port, statuses, .. } => typed!(method: Option<String>, json: Option<serde_json::Value>, proto: Option<String>, send: Option<String>, until: Option<workloads::Pattern>, command: Vec<String>, port: String, statuses: _) } }
fn _286<'a>(it: workloads::clients::generic::Lookup<'a>) -> &'a (dyn Fn(&str) -> Option<String> + 'a) { it }
numbered!(workloads::clients::generic::Meaning: Fail = 0, Info = 1, Redirect = 2);
fn _288(it: &workloads::clients::generic::Meaning) { use workloads::clients::generic::Meaning as It; let (It::Fail | It::Info | It::Redirect) = it; }
fn _289(it: workloads::clients::http::Meaning) -> workloads::clients::generic::Meaning { it }
fn _290<'a>(it: &workloads::clients::generic::Meant<'a>) { use workloads::clients::generic::Meant as It; match it { It::Written => {}, It::Found { 0: _0, .. } => typed!(_0: &'a str), It::Absent { 0: _0, .. } => typed!(_0: Option<&'a str>), It::Swapped { 0: _0, .. } => typed!(_0: bool), It::Refused => {}, _ => {} } }
fn _291<'a>(it: &workloads::clients::generic::Meant<'a>) { use workloads::clients::generic::Meant as It; let (It::Written | It::Found(_) | It::Absent(_) | It::Swapped(_) | It::Refused | _) = it; }
fn _292(it: &workloads::clients::generic::Response) { match it { workloads::clients::generic::Response { has_rule, .. } => typed!(has_rule: bool) } }
fn _293(it: &workloads::clients::generic::Surroundings) { match it { workloads::clients::generic::Surroundings { nodes, counts_from_zero, methods, .. } => typed!(nodes: Arc<[BTreeMap<String, String>]>, counts_from_zero: bool, methods: workloads::clients::generic::Methods) } }
fn _294(it: &workloads::clients::generic::Table) { match it { workloads::clients::generic::Table { transport, proto, imports, newline, until, greeting, working_dir, headers, node, redirects_max, fail_pause_ms, answers, position, as_of, operations, .. } => typed!(transport: workloads::clients::generic::Transport, proto: Option<String>, imports: Vec<String>, newline: Option<String>, until: Option<workloads::Pattern>, greeting: Option<workloads::Pattern>, working_dir: Option<String>, headers: BTreeMap<String, String>, node: workloads::clients::http::NodeChoice, redirects_max: u32, fail_pause_ms: u64, answers: Vec<workloads::clients::generic::Answer>, position: Option<workloads::clients::http::PositionSource>, as_of: Option<workloads::clients::http::PositionSource>, operations: _) } }
numbered!(workloads::clients::generic::Transport: Http = 0, Grpc = 1, Lines = 2, Resp = 3, Command = 4);
fn _296(it: &workloads::clients::generic::Transport) { use workloads::clients::generic::Transport as It; let (It::Http | It::Grpc | It::Lines | It::Resp | It::Command | _) = it; }
fn _297(it: &workloads::clients::http::Answer) { match it { workloads::clients::http::Answer { status, has, lacks, matches, ok, is, to, .. } => typed!(status: u16, has: Option<String>, lacks: Option<String>, matches: Option<workloads::Pattern>, ok: Option<workloads::clients::http::Source>, is: Option<workloads::clients::generic::Meaning>, to: Option<workloads::clients::http::Source>) } }
fn _298<Me: workloads::clients::protocol::Protocol>() -> fn(&Me) -> bool { <Me as workloads::clients::protocol::Protocol>::asks_any_node }
fn _299<Me: workloads::clients::protocol::Protocol>() -> for<'s> fn(&'s Me) -> Option<&'s workloads::clients::generic::Table> { <Me as workloads::clients::protocol::Protocol>::generic }
fn _300(it: &workloads::clients::protocol::Setting) { match it { workloads::clients::protocol::Setting { seed, nodes, workload, timeout_ms, connector, login, complaints, log_folder, surroundings, .. } => typed!(seed: u64, nodes: Arc<[workloads::clients::Node]>, workload: Arc<str>, timeout_ms: u64, connector: workloads::clients::tls::Connector, login: Option<workloads::clients::Login>, complaints: workloads::clients::Complaints, log_folder: PathBuf, surroundings: workloads::clients::generic::Surroundings) } }
async fn _301(a0: &workloads::clients::generic::Methods, a1: &workloads::clients::generic::Table, a2: &workloads::clients::tls::Connector, a3: std::net::SocketAddr, a4: tokio::time::Instant) -> basics::Result<(), workloads::clients::protocol::Invalid> { <workloads::clients::generic::Methods>::check_at(a0, a1, a2, a3, a4).await }
async fn _302(a0: &workloads::clients::generic::Question, a1: &workloads::clients::tls::Connector, a2: std::net::SocketAddr, a3: tokio::time::Instant) -> basics::Result<String> { <workloads::clients::generic::Question>::ask(a0, a1, a2, a3).await }
const _: fn(&str) -> bool = <workloads::clients::options::ClientOptions>::is_registered;
const _: fn(&workloads::KeyRing, &histories::Value) = <workloads::KeyRing>::retire;
const _: fn(&workloads::clients::generic::Call, workloads::clients::generic::Table, workloads::clients::generic::Lookup<'_>, &workloads::clients::generic::Methods) -> basics::Result<workloads::clients::generic::Question> = <workloads::clients::generic::Question>::new;
const _: fn(&workloads::clients::generic::Call, workloads::clients::generic::Transport, Option<&workloads::clients::generic::Table>) -> workloads::clients::generic::Table = <workloads::clients::generic::Call>::table;
const _: fn(&workloads::clients::generic::Call, workloads::clients::generic::Transport, workloads::clients::generic::Lookup<'_>) -> basics::Result<(), workloads::clients::protocol::Invalid> = <workloads::clients::generic::Call>::check;
const _: fn(&workloads::clients::generic::Methods, &workloads::clients::generic::Table) -> basics::Result<(), workloads::clients::protocol::Invalid> = <workloads::clients::generic::Methods>::check_file;
const _: fn(&workloads::clients::generic::Response, &str) -> Option<String> = <workloads::clients::generic::Response>::pointer_to;
const _: fn(&workloads::clients::generic::Response, &str) -> bool = <workloads::clients::generic::Response>::shows;
const _: fn(&workloads::clients::generic::Response, &workloads::clients::generic::Answer) -> bool = <workloads::clients::generic::Response>::fits;
const _: fn(&workloads::clients::generic::Response, workloads::clients::generic::Meant<'_>) -> workloads::clients::generic::Answer = <workloads::clients::generic::Response>::rule_for;
const _: fn(&workloads::clients::generic::Table, workloads::clients::generic::Lookup<'_>) -> Result<(), workloads::clients::protocol::Invalid> = <workloads::clients::generic::Table>::check;
fn _314(it: &'static str) -> impl From<workloads::clients::Data> + From<workloads::clients::generic::Transport> { it }
fn _315(it: workloads::clients::generic::Answer) -> impl Clone + Debug + Default + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _316(it: workloads::clients::generic::Call) -> impl Clone + Debug + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _317(it: workloads::clients::generic::Meaning) -> impl Clone + Copy + Debug + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _318(it: workloads::clients::generic::Methods) -> impl Clone + Debug + Default + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe { it }
fn _319(it: workloads::clients::generic::Question) -> impl Clone + Debug + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe { it }
fn _320(it: workloads::clients::generic::Response) -> impl Clone + Debug + Default + Display + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe { it }
fn _321(it: workloads::clients::generic::Surroundings) -> impl Clone + Debug + Default + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe { it }
fn _322(it: workloads::clients::generic::Table) -> impl Clone + Debug + Default + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _323(it: workloads::clients::generic::Transport) -> impl Clone + Copy + Debug + Default + Display + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + for<'any> TryFrom<&'any str, Error = strum::ParseError> + std::str::FromStr<Err = strum::ParseError> + strum::VariantArray { it }
fn _324<'_derivative_strum>(it: &'static str) -> impl From<&'_derivative_strum workloads::clients::Data> + From<&'_derivative_strum workloads::clients::generic::Transport> { it }
fn _325<'a>(it: workloads::clients::generic::Meant<'a>) -> impl Clone + Copy + Debug + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe { it }
fn _326<'de>(it: workloads::clients::generic::Answer) -> impl serde::de::Deserialize<'de> { it }
fn _327<'de>(it: workloads::clients::generic::Call) -> impl serde::de::Deserialize<'de> { it }
fn _328<'de>(it: workloads::clients::generic::Meaning) -> impl serde::de::Deserialize<'de> { it }
fn _329<'de>(it: workloads::clients::generic::Table) -> impl serde::de::Deserialize<'de> { it }
