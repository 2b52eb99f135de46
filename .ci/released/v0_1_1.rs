// @generated from cc3a4af by generate.py. Do not edit.
use super::*;
fn _3<V>(it: &checkers::Access<V>) { use checkers::Access as It; match it { It::Read { 0: _0, .. } => typed!(_0: V), It::Write { 0: _0, .. } => typed!(_0: V), It::Cas { 0: _0, 1: _1, .. } => typed!(_0: V, _1: V), It::Not { 0: _0, .. } => typed!(_0: V), _ => {} } }
fn _4<V>(it: &checkers::Access<V>) { use checkers::Access as It; let (It::Read(_) | It::Write(_) | It::Cas(_, _) | It::Not(_)) = it; }
numbered!(checkers::Analysis: Set = 0, Queue = 1, UnorderedQueue = 2, Lock = 3, LeaderElection = 4, Counter = 5, FinalCounter = 6, UniqueIds = 7, Log = 8, Watch = 9, Bank = 10, EventualSet = 11, Kafka = 12, Echo = 13, ListAppend = 14, RwRegister = 15, Positions = 16);
fn _6(it: &checkers::Analysis) { use checkers::Analysis as It; let (It::Set | It::Queue | It::UnorderedQueue | It::Lock | It::LeaderElection | It::Counter | It::FinalCounter | It::UniqueIds | It::Log | It::Watch | It::Bank | It::EventualSet | It::Kafka | It::Echo | It::ListAppend | It::RwRegister | It::Positions) = it; }
fn _7<'a>(it: &checkers::AnalysisContext<'a>) { match it { checkers::AnalysisContext { initial, linearizable, settled_index, consistency, limits, cancel, .. } => typed!(initial: Option<&'a histories::Value>, linearizable: Option<checkers::Verdict>, settled_index: Option<u64>, consistency: &'a [checkers::Consistency], limits: &'a checkers::Limits, cancel: &'a checkers::Cancel) } }
fn _8<'a>(it: &checkers::AnalysisContext<'a>) { let checkers::AnalysisContext { initial: _, linearizable: _, settled_index: _, consistency: _, limits: _, cancel: _ } = it; }
fn _9(it: &checkers::Anomaly) { match it { checkers::Anomaly { kind, is_violation, key, text, operations, .. } => typed!(kind: &'static str, is_violation: bool, key: Option<histories::Value>, text: String, operations: Vec<checkers::Witness>) } }
fn _10(it: &checkers::Anomaly) { let checkers::Anomaly { kind: _, is_violation: _, key: _, text: _, operations: _ } = it; }
fn _11(it: &checkers::AppendListOp) { use checkers::AppendListOp as It; match it { It::Append { 0: _0, .. } => typed!(_0: histories::Value), It::Read { 0: _0, .. } => typed!(_0: Arc<[histories::Value]>), It::Shows { of, found, .. } => typed!(of: Arc<[histories::Value]>, found: Arc<[histories::Value]>), _ => {} } }
fn _12(it: &checkers::AppendListOp) { use checkers::AppendListOp as It; let (It::Append(_) | It::Read(_) | It::Shows { of: _, found: _ }) = it; }
fn _13(it: &checkers::BankOp) { use checkers::BankOp as It; match it { It::Transfer { 0: _0, .. } => typed!(_0: checkers::Transfer), It::Refused { 0: _0, .. } => typed!(_0: checkers::Transfer), It::Read { 0: _0, .. } => typed!(_0: Arc<Vec<(Arc<str>, i64)>>), It::Bound { 0: _0, .. } => typed!(_0: _), _ => {} } }
fn _14(it: &checkers::BankOp) { use checkers::BankOp as It; let (It::Transfer(_) | It::Refused(_) | It::Read(_) | It::Bound(_)) = it; }
fn _15(it: &checkers::Check) { match it { checkers::Check { name, verdict, reason, hint, details, findings, .. } => typed!(name: &'static str, verdict: checkers::Verdict, reason: Option<String>, hint: Option<String>, details: Vec<String>, findings: Option<checkers::Findings>) } }
fn _16(it: &checkers::Check) { let checkers::Check { name: _, verdict: _, reason: _, hint: _, details: _, findings: _ } = it; }
numbered!(checkers::Consistency: ReadUncommitted = 0, ReadCommitted = 1, SnapshotIsolation = 2, RepeatableRead = 3, Serializable = 4, StrictSerializable = 5, StrongSessionSerializable = 6, StrongSessionSnapshotIsolation = 7, StrongSnapshotIsolation = 8, ReadAtomic = 9, Causal = 10, Pram = 11, MonotonicReads = 12, MonotonicWrites = 13, ReadYourWrites = 14, WritesFollowReads = 15);
fn _18(it: &checkers::Consistency) { use checkers::Consistency as It; let (It::ReadUncommitted | It::ReadCommitted | It::SnapshotIsolation | It::RepeatableRead | It::Serializable | It::StrictSerializable | It::StrongSessionSerializable | It::StrongSessionSnapshotIsolation | It::StrongSnapshotIsolation | It::ReadAtomic | It::Causal | It::Pram | It::MonotonicReads | It::MonotonicWrites | It::ReadYourWrites | It::WritesFollowReads) = it; }
numbered!(checkers::Contention: Together = 0, InTurn = 1);
fn _20(it: &checkers::Contention) { use checkers::Contention as It; let (It::Together | It::InTurn) = it; }
fn _21(it: &checkers::CoreOperation) { match it { checkers::CoreOperation { operation, weakened, .. } => typed!(operation: histories::Operation, weakened: bool) } }
fn _22(it: &checkers::CoreOperation) { let checkers::CoreOperation { operation: _, weakened: _ } = it; }
fn _23(it: &checkers::CounterOp) { use checkers::CounterOp as It; match it { It::Add { 0: _0, .. } => typed!(_0: i64), It::AddAndGet { 0: _0, 1: _1, .. } => typed!(_0: i64, _1: i64), It::Read { 0: _0, .. } => typed!(_0: i64), It::Reached { 0: _0, .. } => typed!(_0: i64), It::Below { 0: _0, .. } => typed!(_0: i64), _ => {} } }
fn _24(it: &checkers::CounterOp) { use checkers::CounterOp as It; let (It::Add(_) | It::AddAndGet(_, _) | It::Read(_) | It::Reached(_) | It::Below(_)) = it; }
fn _25(it: &checkers::Counterexample) { match it { checkers::Counterexample { key, core, culprit, any_start, prefix_events, confirmed, minimal, explanation, guarantees, .. } => typed!(key: Option<histories::Value>, core: Vec<checkers::CoreOperation>, culprit: usize, any_start: bool, prefix_events: u64, confirmed: bool, minimal: bool, explanation: Vec<String>, guarantees: Option<checkers::Guarantees>) } }
fn _26(it: &checkers::Counterexample) { let checkers::Counterexample { key: _, core: _, culprit: _, any_start: _, prefix_events: _, confirmed: _, minimal: _, explanation: _, guarantees: _ } = it; }
fn _27(it: &checkers::Element) { match it { checkers::Element { set, value, .. } => typed!(set: histories::Value, value: histories::Value) } }
fn _28(it: &checkers::Element) { let checkers::Element { set: _, value: _ } = it; }
fn _29(it: &checkers::FencedLockOp) { use checkers::FencedLockOp as It; match it { It::Acquire { 0: _0, 1: _1, .. } => typed!(_0: checkers::Owner, _1: Option<i64>), It::Release { 0: _0, 1: _1, .. } => typed!(_0: checkers::Owner, _1: Option<i64>), It::AcquireRefused { 0: _0, .. } => typed!(_0: checkers::Owner), It::ReleaseRefused { 0: _0, .. } => typed!(_0: checkers::Owner), _ => {} } }
fn _30(it: &checkers::FencedLockOp) { use checkers::FencedLockOp as It; let (It::Acquire(_, _) | It::Release(_, _) | It::AcquireRefused(_) | It::ReleaseRefused(_)) = it; }
fn _31(it: &checkers::FifoQueueOp) { use checkers::FifoQueueOp as It; match it { It::Enqueue { 0: _0, .. } => typed!(_0: histories::Value), It::Dequeue { 0: _0, .. } => typed!(_0: histories::Value), It::DequeueEmpty => {}, It::DequeueUnknown => {}, _ => {} } }
fn _32(it: &checkers::FifoQueueOp) { use checkers::FifoQueueOp as It; let (It::Enqueue(_) | It::Dequeue(_) | It::DequeueEmpty | It::DequeueUnknown) = it; }
fn _33(it: &checkers::Finding) { match it { checkers::Finding { guarantee, standing, reason, operations, .. } => typed!(guarantee: checkers::Guarantee, standing: checkers::Standing, reason: Option<String>, operations: Vec<u64>) } }
fn _34(it: &checkers::Finding) { let checkers::Finding { guarantee: _, standing: _, reason: _, operations: _ } = it; }
fn _35(it: &checkers::Findings) { match it { checkers::Findings { counts, latencies, anomalies, .. } => typed!(counts: Vec<(&'static str, u64)>, latencies: Vec<checkers::Latency>, anomalies: Vec<checkers::Anomaly>) } }
fn _36(it: &checkers::Findings) { let checkers::Findings { counts: _, latencies: _, anomalies: _ } = it; }
numbered!(checkers::Guarantee: SequentialConsistency = 0, RegularRegister = 1, ComparableReads = 2, MonotonicReads = 3, ReadYourWrites = 4, WritesFollowReads = 5);
fn _38(it: &checkers::Guarantee) { use checkers::Guarantee as It; let (It::SequentialConsistency | It::RegularRegister | It::ComparableReads | It::MonotonicReads | It::ReadYourWrites | It::WritesFollowReads) = it; }
fn _39(it: &checkers::Guarantees) { match it { checkers::Guarantees { findings, staleness, .. } => typed!(findings: Vec<checkers::Finding>, staleness: Option<checkers::Staleness>) } }
fn _40(it: &checkers::Guarantees) { let checkers::Guarantees { findings: _, staleness: _ } = it; }
fn _41(it: &checkers::InitialError) { match it { checkers::InitialError { model, initial, expected, .. } => typed!(model: &'static str, initial: String, expected: &'static str) } }
fn _42(it: &checkers::InitialError) { let checkers::InitialError { model: _, initial: _, expected: _ } = it; }
fn _43(it: &checkers::JudgeError) { use checkers::JudgeError as It; match it { It::Model { 0: _0, .. } => typed!(_0: checkers::ModelError), It::Initial { 0: _0, .. } => typed!(_0: checkers::InitialError), _ => {} } }
fn _44(it: &checkers::JudgeError) { use checkers::JudgeError as It; let (It::Model(_) | It::Initial(_)) = it; }
fn _45(it: &checkers::Judgement) { match it { checkers::Judgement { check, operations, keys, counterexample, .. } => typed!(check: checkers::Check, operations: u64, keys: u64, counterexample: Option<checkers::Counterexample>) } }
fn _46(it: &checkers::Judgement) { let checkers::Judgement { check: _, operations: _, keys: _, counterexample: _ } = it; }
fn _47(it: &checkers::KvOp) { use checkers::KvOp as It; match it { It::Get { 0: _0, .. } => typed!(_0: Option<Arc<str>>), It::Put { 0: _0, .. } => typed!(_0: Arc<str>), It::Append { 0: _0, .. } => typed!(_0: Arc<str>), It::Cas { 0: _0, 1: _1, .. } => typed!(_0: Option<Arc<str>>, _1: Arc<str>), It::Mismatch { 0: _0, .. } => typed!(_0: Option<Arc<str>>), It::Delete => {}, It::DeleteFound => {}, It::DeleteMissing => {}, _ => {} } }
fn _48(it: &checkers::KvOp) { use checkers::KvOp as It; let (It::Get(_) | It::Put(_) | It::Append(_) | It::Cas(_, _) | It::Mismatch(_) | It::Delete | It::DeleteFound | It::DeleteMissing) = it; }
fn _49(it: &checkers::Latency) { match it { checkers::Latency { name, count, p50_ns, p95_ns, p99_ns, max_ns, .. } => typed!(name: &'static str, count: u64, p50_ns: u64, p95_ns: u64, p99_ns: u64, max_ns: u64) } }
fn _50(it: &checkers::Latency) { let checkers::Latency { name: _, count: _, p50_ns: _, p95_ns: _, p99_ns: _, max_ns: _ } = it; }
fn _51(it: &checkers::Limits) { match it { checkers::Limits { time_ms, memory_bytes, threads, all, .. } => typed!(time_ms: u64, memory_bytes: u64, threads: usize, all: bool) } }
fn _52(it: &checkers::Limits) { let checkers::Limits { time_ms: _, memory_bytes: _, threads: _, all: _ } = it; }
fn _53(it: &checkers::Marks) { use checkers::Marks as It; match it { It::Adds { 0: _0, .. } => typed!(_0: histories::Value), It::Removes { 0: _0, .. } => typed!(_0: histories::Value), It::Finds { elements, in_order, .. } => typed!(elements: Vec<histories::Value>, in_order: bool), It::Leaves { 0: _0, .. } => typed!(_0: i128), It::Level { 0: _0, .. } => typed!(_0: i128), _ => {} } }
fn _54(it: &checkers::Marks) { use checkers::Marks as It; let (It::Adds(_) | It::Removes(_) | It::Finds { elements: _, in_order: _ } | It::Leaves(_) | It::Level(_)) = it; }
fn _55<Me: checkers::Model>(it: Me) -> impl Send + Sync { it }
fn _56<Me: checkers::Model>(it: <Me as checkers::Model>::State) -> impl Clone + Eq + std::hash::Hash + Debug + Send { it }
fn _57<Me: checkers::Model>(it: <Me as checkers::Model>::Op) -> impl Clone + Eq + std::hash::Hash + Debug + Send + Sync { it }
fn _58<Me: checkers::Model>() -> fn(&Me) -> &'static str { <Me as checkers::Model>::name }
fn _59<Me: checkers::Model>() -> fn(&Me, &histories::Operation) -> Result<Option<<Me as checkers::Model>::Op>, checkers::ModelError> { <Me as checkers::Model>::parse }
fn _60<Me: checkers::Model>() -> fn(&Me, &histories::Operation, &<Me as checkers::Model>::Op) -> Option<histories::Value> { <Me as checkers::Model>::part }
fn _61<Me: checkers::Model>() -> fn(&Me, &histories::Operation, &<Me as checkers::Model>::Op) -> Vec<histories::Value> { <Me as checkers::Model>::joins }
fn _62<Me: checkers::Model>() -> fn(&Me, Option<&histories::Value>) -> <Me as checkers::Model>::State { <Me as checkers::Model>::initial }
fn _63<Me: checkers::Model>() -> fn(&Me, &<Me as checkers::Model>::State, &<Me as checkers::Model>::Op) -> Option<<Me as checkers::Model>::State> { <Me as checkers::Model>::step }
fn _64<Me: checkers::Model>() -> fn(&Me, &<Me as checkers::Model>::Op) -> bool { <Me as checkers::Model>::is_observer }
fn _65<Me: checkers::Model>() -> fn(&Me, &<Me as checkers::Model>::Op) -> String { <Me as checkers::Model>::describe }
fn _66<Me: checkers::Model>() -> fn(&Me, &<Me as checkers::Model>::State) -> String { <Me as checkers::Model>::describe_state }
fn _67<Me: checkers::Model>() -> fn(&Me, &<Me as checkers::Model>::State) -> usize { <Me as checkers::Model>::state_bytes }
fn _68<Me: checkers::Model>() -> fn(&Me, &histories::Operation, &<Me as checkers::Model>::Op) -> Option<histories::Value> { <Me as checkers::Model>::realm }
fn _69<Me: checkers::Model>() -> fn(&Me, &[<Me as checkers::Model>::State], &[&<Me as checkers::Model>::Op], &[&<Me as checkers::Model>::Op]) -> Vec<bool> { <Me as checkers::Model>::unobserved }
fn _70<Me: checkers::Model>() -> fn(&Me, &[&<Me as checkers::Model>::Op], &[&<Me as checkers::Model>::Op]) -> Option<Vec<<Me as checkers::Model>::State>> { <Me as checkers::Model>::states_after }
fn _71<Me: checkers::Model>() -> fn(&Me, &<Me as checkers::Model>::Op, &[&<Me as checkers::Model>::Op]) -> Option<<Me as checkers::Model>::State> { <Me as checkers::Model>::leaves }
fn _72<Me: checkers::Model>() -> fn(&Me, &<Me as checkers::Model>::Op) -> Option<checkers::Touches> { <Me as checkers::Model>::touches }
fn _73<Me: checkers::Model>() -> fn(&Me, &<Me as checkers::Model>::Op) -> Option<checkers::Moves> { <Me as checkers::Model>::moves }
fn _74<Me: checkers::Model>() -> fn(&Me, &<Me as checkers::Model>::State) -> Option<Vec<histories::Value>> { <Me as checkers::Model>::contents }
fn _75<Me: checkers::Model>() -> fn(&Me, &[&<Me as checkers::Model>::Op], &[&<Me as checkers::Model>::Op]) -> Vec<histories::Value> { <Me as checkers::Model>::things }
fn _76<Me: checkers::Model>() -> fn(&Me, &<Me as checkers::Model>::Op, &histories::Value) -> Option<<Me as checkers::Model>::Op> { <Me as checkers::Model>::aspect }
fn _77<Me: checkers::Model>() -> fn(&Me, &[checkers::oracle::Interval<<Me as checkers::Model>::Op>]) -> Vec<[usize; 2]> { <Me as checkers::Model>::round_trips }
fn _78<Me: checkers::Model>() -> fn(&Me, &<Me as checkers::Model>::Op) -> Option<(histories::Value, checkers::Marks)> { <Me as checkers::Model>::marks }
fn _79<Me: checkers::Model>() -> fn(&Me, &<Me as checkers::Model>::State, &[checkers::oracle::Interval<<Me as checkers::Model>::Op>]) -> Option<checkers::RegisterView> { <Me as checkers::Model>::register_view }
fn _80<Me: checkers::Model>() -> fn(&Me, &<Me as checkers::Model>::State, &[checkers::oracle::Interval<<Me as checkers::Model>::Op>]) -> Option<checkers::Monitored> { <Me as checkers::Model>::monitor }
fn _81<Me: checkers::Model>() -> fn(&Me, &<Me as checkers::Model>::State, &[checkers::oracle::Interval<<Me as checkers::Model>::Op>], &dyn Fn() -> bool) -> Option<checkers::Monitored> { <Me as checkers::Model>::monitor_until }
fn _82<Me: checkers::Model>() -> fn(&Me, &<Me as checkers::Model>::State, &[checkers::oracle::Interval<<Me as checkers::Model>::Op>], &dyn Fn() -> bool) -> (Option<checkers::Monitored>, Option<checkers::RegisterView>) { <Me as checkers::Model>::views }
fn _83<Me: checkers::Model>() -> fn(&Me, &<Me as checkers::Model>::Op) -> Option<histories::Value> { <Me as checkers::Model>::observed }
fn _84<Me: checkers::Model>() -> fn(&Me, &<Me as checkers::Model>::Op) -> Option<histories::Value> { <Me as checkers::Model>::written }
fn _85<Me: checkers::Model>() -> fn(&Me, &<Me as checkers::Model>::Op, &<Me as checkers::Model>::Op) -> bool { <Me as checkers::Model>::lacks }
fn _86<Me: checkers::Model>() -> fn(&Me, &<Me as checkers::Model>::Op) -> Option<(i128, Option<i128>)> { <Me as checkers::Model>::term }
fn _87<Me: checkers::Model>() -> fn(&Me, &<Me as checkers::Model>::Op) -> Option<checkers::Access<histories::Value>> { <Me as checkers::Model>::access }
fn _88<Me: checkers::Model>() -> fn(&Me, &<Me as checkers::Model>::State) -> Option<histories::Value> { <Me as checkers::Model>::held }
fn _89() { struct Mine<Me, MyState, MyOp>(Me, MyState, MyOp); impl<Me, MyState: Clone + Eq + std::hash::Hash + Debug + Send, MyOp: Clone + Eq + std::hash::Hash + Debug + Send + Sync> checkers::Model for Mine<Me, MyState, MyOp> where Self: Send + Sync { type State = MyState; type Op = MyOp; fn name(self: &Self) -> &'static str { panic!() } fn parse(self: &Self, _: &histories::Operation) -> Result<Option<<Self as checkers::Model>::Op>, checkers::ModelError> { panic!() } fn part(self: &Self, _: &histories::Operation, _: &<Self as checkers::Model>::Op) -> Option<histories::Value> { panic!() } fn initial(self: &Self, _: Option<&histories::Value>) -> <Self as checkers::Model>::State { panic!() } fn step(self: &Self, _: &<Self as checkers::Model>::State, _: &<Self as checkers::Model>::Op) -> Option<<Self as checkers::Model>::State> { panic!() } } }
fn _90(it: &checkers::ModelError) { match it { checkers::ModelError { index, line, model, found, expected, .. } => typed!(index: u64, line: Option<u32>, model: &'static str, found: String, expected: String) } }
fn _91(it: &checkers::ModelError) { let checkers::ModelError { index: _, line: _, model: _, found: _, expected: _ } = it; }
numbered!(checkers::ModelKind: Register = 0, CasRegister = 1, MultiRegister = 2, Kv = 3, Stack = 4, PriorityQueue = 5, ReentrantMutex = 6, FencedLock = 7, Bank = 8, FifoQueue = 9, AppendList = 10, Counter = 11, VersionedRegister = 12, Set = 13, Mutex = 14);
fn _93(it: &checkers::ModelKind) { use checkers::ModelKind as It; let (It::Register | It::CasRegister | It::MultiRegister | It::Kv | It::Stack | It::PriorityQueue | It::ReentrantMutex | It::FencedLock | It::Bank | It::FifoQueue | It::AppendList | It::Counter | It::VersionedRegister | It::Set | It::Mutex) = it; }
fn _94(it: &checkers::ModelOptions) { match it { checkers::ModelOptions { kind, initial, nil_reads, .. } => typed!(kind: checkers::ModelKind, initial: Option<histories::Value>, nil_reads: checkers::NilReads) } }
fn _95(it: &checkers::ModelOptions) { let checkers::ModelOptions { kind: _, initial: _, nil_reads: _ } = it; }
fn _96(it: &checkers::Monitored) { use checkers::Monitored as It; match it { It::Linearizable => {}, It::Ordered { 0: _0, .. } => typed!(_0: Vec<usize>), It::Violated { 0: _0, .. } => typed!(_0: Vec<usize>), It::ViolatedAt { 0: _0, .. } => typed!(_0: usize), _ => {} } }
fn _97(it: &checkers::Monitored) { use checkers::Monitored as It; let (It::Linearizable | It::Ordered(_) | It::Violated(_) | It::ViolatedAt(_)) = it; }
fn _98(it: &checkers::Moves) { use checkers::Moves as It; match it { It::Puts { 0: _0, .. } => typed!(_0: histories::Value), It::Takes { 0: _0, .. } => typed!(_0: histories::Value), It::TakesAny => {}, _ => {} } }
fn _99(it: &checkers::Moves) { use checkers::Moves as It; let (It::Puts(_) | It::Takes(_) | It::TakesAny) = it; }
fn _100(it: &checkers::MutexOp) { use checkers::MutexOp as It; match it { It::Acquire { 0: _0, .. } => typed!(_0: checkers::Owner), It::Release { 0: _0, .. } => typed!(_0: checkers::Owner), It::AcquireRefused => {}, It::ReleaseRefused { 0: _0, .. } => typed!(_0: checkers::Owner), _ => {} } }
fn _101(it: &checkers::MutexOp) { use checkers::MutexOp as It; let (It::Acquire(_) | It::Release(_) | It::AcquireRefused | It::ReleaseRefused(_)) = it; }
numbered!(checkers::NilReads: Observe = 0, Any = 1);
fn _103(it: &checkers::NilReads) { use checkers::NilReads as It; let (It::Observe | It::Any) = it; }
numbered!(checkers::OnlineLimit: Work = 0, Configurations = 1, Memory = 2, Waiting = 3, TiedParts = 4, Forgotten = 5, Defect = 6);
fn _105(it: &checkers::OnlineLimit) { use checkers::OnlineLimit as It; let (It::Work | It::Configurations | It::Memory | It::Waiting | It::TiedParts | It::Forgotten | It::Defect) = it; }
fn _106(it: &checkers::OnlineLimits) { match it { checkers::OnlineLimits { nodes_per_return_max, configurations_max, memory_bytes, waiting_events_max, resting_parts_max, .. } => typed!(nodes_per_return_max: u64, configurations_max: usize, memory_bytes: u64, waiting_events_max: usize, resting_parts_max: usize) } }
fn _107(it: &checkers::OnlineLimits) { let checkers::OnlineLimits { nodes_per_return_max: _, configurations_max: _, memory_bytes: _, waiting_events_max: _, resting_parts_max: _ } = it; }
fn _108(it: &checkers::OnlineUndecided) { match it { checkers::OnlineUndecided { part, limit, at, .. } => typed!(part: Option<histories::Value>, limit: checkers::OnlineLimit, at: histories::Point) } }
fn _109(it: &checkers::OnlineUndecided) { let checkers::OnlineUndecided { part: _, limit: _, at: _ } = it; }
fn _110(it: &checkers::OnlineViolation) { match it { checkers::OnlineViolation { part, operation, .. } => typed!(part: Option<histories::Value>, operation: histories::Operation) } }
fn _111(it: &checkers::OnlineViolation) { let checkers::OnlineViolation { part: _, operation: _ } = it; }
fn _112(it: &checkers::Owner) { use checkers::Owner as It; match it { It::Process { 0: _0, .. } => typed!(_0: u64), It::Client { 0: _0, .. } => typed!(_0: histories::Value), _ => {} } }
fn _113(it: &checkers::Owner) { use checkers::Owner as It; let (It::Process(_) | It::Client(_)) = it; }
numbered!(checkers::Pattern: StaleRead = 0, LostUpdate = 1, LostWrite = 2, AppliedTwice = 3, TwoHolders = 4, OutOfNowhere = 5, OrderReversed = 6);
fn _115(it: &checkers::Pattern) { use checkers::Pattern as It; let (It::StaleRead | It::LostUpdate | It::LostWrite | It::AppliedTwice | It::TwoHolders | It::OutOfNowhere | It::OrderReversed) = it; }
fn _116(it: &checkers::PriorityQueueOp) { use checkers::PriorityQueueOp as It; match it { It::Push { 0: _0, .. } => typed!(_0: i64), It::Pop { 0: _0, .. } => typed!(_0: i64), It::PopEmpty => {}, It::PopAny => {}, _ => {} } }
fn _117(it: &checkers::PriorityQueueOp) { use checkers::PriorityQueueOp as It; let (It::Push(_) | It::Pop(_) | It::PopEmpty | It::PopAny) = it; }
fn _118(it: &checkers::ReentrantMutexOp) { use checkers::ReentrantMutexOp as It; match it { It::Acquire { 0: _0, .. } => typed!(_0: checkers::Owner), It::Release { 0: _0, .. } => typed!(_0: checkers::Owner), It::AcquireRefused { 0: _0, .. } => typed!(_0: checkers::Owner), It::ReleaseRefused { 0: _0, .. } => typed!(_0: checkers::Owner), _ => {} } }
fn _119(it: &checkers::ReentrantMutexOp) { use checkers::ReentrantMutexOp as It; let (It::Acquire(_) | It::Release(_) | It::AcquireRefused(_) | It::ReleaseRefused(_)) = it; }
fn _120(it: &checkers::RegisterOp) { use checkers::RegisterOp as It; match it { It::Read { 0: _0, .. } => typed!(_0: histories::Value), It::Write { 0: _0, .. } => typed!(_0: histories::Value), It::Cas { 0: _0, 1: _1, .. } => typed!(_0: histories::Value, _1: histories::Value), It::Mismatch { 0: _0, .. } => typed!(_0: histories::Value), _ => {} } }
fn _121(it: &checkers::RegisterOp) { use checkers::RegisterOp as It; let (It::Read(_) | It::Write(_) | It::Cas(_, _) | It::Mismatch(_)) = it; }
fn _122(it: &checkers::RegisterView) { match it { checkers::RegisterView { accesses, values, looks_ahead, allows_more, .. } => typed!(accesses: Vec<checkers::Access<u32>>, values: u32, looks_ahead: bool, allows_more: bool) } }
fn _123(it: &checkers::RegisterView) { let checkers::RegisterView { accesses: _, values: _, looks_ahead: _, allows_more: _ } = it; }
fn _124(it: &checkers::Report) { match it { checkers::Report { verdict, reason, operations, keys, checks, counterexample, .. } => typed!(verdict: checkers::Verdict, reason: Option<String>, operations: u64, keys: u64, checks: Vec<checkers::Check>, counterexample: Option<checkers::Counterexample>) } }
fn _125(it: &checkers::Report) { let checkers::Report { verdict: _, reason: _, operations: _, keys: _, checks: _, counterexample: _ } = it; }
fn _126(it: &checkers::SetOp) { use checkers::SetOp as It; match it { It::Add { 0: _0, .. } => typed!(_0: checkers::Element), It::AddNew { 0: _0, .. } => typed!(_0: checkers::Element), It::Remove { 0: _0, .. } => typed!(_0: checkers::Element), It::RemoveFound { 0: _0, .. } => typed!(_0: checkers::Element), It::Contains { 0: _0, 1: _1, .. } => typed!(_0: checkers::Element, _1: bool), It::ReadAll { 0: _0, 1: _1, .. } => typed!(_0: histories::Value, _1: Arc<[histories::Value]>), _ => {} } }
fn _127(it: &checkers::SetOp) { use checkers::SetOp as It; let (It::Add(_) | It::AddNew(_) | It::Remove(_) | It::RemoveFound(_) | It::Contains(_, _) | It::ReadAll(_, _)) = it; }
fn _128(it: &checkers::StackOp) { use checkers::StackOp as It; match it { It::Push { 0: _0, .. } => typed!(_0: histories::Value), It::Pop { 0: _0, .. } => typed!(_0: histories::Value), It::PopEmpty => {}, It::PopAny => {}, _ => {} } }
fn _129(it: &checkers::StackOp) { use checkers::StackOp as It; let (It::Push(_) | It::Pop(_) | It::PopEmpty | It::PopAny) = it; }
fn _130(it: &checkers::StaleRead) { match it { checkers::StaleRead { index, process, node, writes, behind_ns, .. } => typed!(index: u64, process: u64, node: Option<String>, writes: u64, behind_ns: Option<u64>) } }
fn _131(it: &checkers::StaleRead) { let checkers::StaleRead { index: _, process: _, node: _, writes: _, behind_ns: _ } = it; }
fn _132(it: &checkers::Staleness) { match it { checkers::Staleness { by_writes, by_time, .. } => typed!(by_writes: checkers::StaleRead, by_time: Option<checkers::StaleRead>) } }
fn _133(it: &checkers::Staleness) { let checkers::Staleness { by_writes: _, by_time: _ } = it; }
numbered!(checkers::Standing: Holds = 0, Broken = 1, Undecided = 2);
fn _135(it: &checkers::Standing) { use checkers::Standing as It; let (It::Holds | It::Broken | It::Undecided) = it; }
fn _136(it: &checkers::Touches) { match it { checkers::Touches { finds, leaves, .. } => typed!(finds: Vec<(histories::Value, histories::Value)>, leaves: Vec<(histories::Value, histories::Value)>) } }
fn _137(it: &checkers::Touches) { let checkers::Touches { finds: _, leaves: _ } = it; }
fn _138(it: &checkers::UnknownAnalysis) { match it { checkers::UnknownAnalysis { name, .. } => typed!(name: String) } }
fn _139(it: &checkers::UnknownAnalysis) { let checkers::UnknownAnalysis { name: _ } = it; }
fn _140(it: &checkers::UnknownConsistency) { match it { checkers::UnknownConsistency { name, .. } => typed!(name: String) } }
fn _141(it: &checkers::UnknownConsistency) { let checkers::UnknownConsistency { name: _ } = it; }
fn _142(it: &checkers::UnknownModel) { match it { checkers::UnknownModel { name, .. } => typed!(name: String) } }
fn _143(it: &checkers::UnknownModel) { let checkers::UnknownModel { name: _ } = it; }
numbered!(checkers::Verdict: Valid = 0, Unknown = 1, Invalid = 2);
fn _145(it: &checkers::Verdict) { use checkers::Verdict as It; let (It::Valid | It::Unknown | It::Invalid) = it; }
fn _146(it: &checkers::VersionedOp) { use checkers::VersionedOp as It; match it { It::Read { 0: _0, 1: _1, .. } => typed!(_0: u64, _1: histories::Value), It::Write { 0: _0, 1: _1, .. } => typed!(_0: histories::Value, _1: Option<u64>), It::Cas { 0: _0, 1: _1, 2: _2, .. } => typed!(_0: u64, _1: histories::Value, _2: Option<u64>), It::Mismatch { 0: _0, .. } => typed!(_0: u64), _ => {} } }
fn _147(it: &checkers::VersionedOp) { use checkers::VersionedOp as It; let (It::Read(_, _) | It::Write(_, _) | It::Cas(_, _, _) | It::Mismatch(_)) = it; }
fn _148(it: &checkers::Witness) { match it { checkers::Witness { index, end_index, process, node, invoked_ns, ended_ns, .. } => typed!(index: u64, end_index: Option<u64>, process: u64, node: Option<String>, invoked_ns: u64, ended_ns: Option<u64>) } }
fn _149(it: &checkers::Witness) { let checkers::Witness { index: _, end_index: _, process: _, node: _, invoked_ns: _, ended_ns: _ } = it; }
const _: fn(&histories::Operations<'_>, &[histories::FaultSpan], Option<&histories::RunInfo>, checkers::Contention) -> checkers::Check = checkers::assumptions;
use checkers::certificate as _;
fn _152(it: &checkers::certificate::Accepted) { match it { checkers::certificate::Accepted { placed, parts, .. } => typed!(placed: u64, parts: u64) } }
fn _153(it: &checkers::certificate::Accepted) { let checkers::certificate::Accepted { placed: _, parts: _ } = it; }
fn _154(it: &checkers::certificate::Certificate) { match it { checkers::certificate::Certificate { header, orders, .. } => typed!(header: checkers::certificate::Header, orders: Vec<checkers::certificate::PartOrder>) } }
fn _155(it: &checkers::certificate::Certificate) { let checkers::certificate::Certificate { header: _, orders: _ } = it; }
fn _156(it: &checkers::certificate::CertifyError) { use checkers::certificate::CertifyError as It; match it { It::Judge { 0: _0, .. } => typed!(_0: checkers::JudgeError), It::Limit { part, limit, operations, .. } => typed!(part: String, limit: &'static str, operations: usize), It::NotLinearizable { part, .. } => typed!(part: String), _ => {} } }
fn _157(it: &checkers::certificate::CertifyError) { use checkers::certificate::CertifyError as It; let (It::Judge(_) | It::Limit { part: _, limit: _, operations: _ } | It::NotLinearizable { part: _ }) = it; }
const _: &str = checkers::certificate::FORMAT;
fn _159(it: &checkers::certificate::Header) { match it { checkers::certificate::Header { format, version, model, initial, nil_reads, operations, checksum, .. } => typed!(format: String, version: u32, model: String, initial: Option<String>, nil_reads: String, operations: u64, checksum: String) } }
fn _160(it: &checkers::certificate::Header) { let checkers::certificate::Header { format: _, version: _, model: _, initial: _, nil_reads: _, operations: _, checksum: _ } = it; }
fn _161(it: &checkers::certificate::PartOrder) { match it { checkers::certificate::PartOrder { part, order, .. } => typed!(part: Option<String>, order: Vec<u64>) } }
fn _162(it: &checkers::certificate::PartOrder) { let checkers::certificate::PartOrder { part: _, order: _ } = it; }
fn _163(it: &checkers::certificate::Refusal) { match it { checkers::certificate::Refusal { line, why, .. } => typed!(line: u64, why: checkers::certificate::Refused) } }
fn _164(it: &checkers::certificate::Refusal) { let checkers::certificate::Refusal { line: _, why: _ } = it; }
fn _165(it: &checkers::certificate::Refused) { use checkers::certificate::Refused as It; match it { It::OtherCheck { what, found, asked, .. } => typed!(what: &'static str, found: String, asked: String), It::OtherHistory => {}, It::NoSuchPart { 0: _0, .. } => typed!(_0: String), It::PartTwice { 0: _0, .. } => typed!(_0: String), It::PartMissing { 0: _0, .. } => typed!(_0: String), It::NoSuchOperation { 0: _0, .. } => typed!(_0: u64), It::Failed { 0: _0, .. } => typed!(_0: u64), It::SaysNothing { 0: _0, .. } => typed!(_0: u64), It::OtherPart { 0: _0, .. } => typed!(_0: u64), It::Twice { 0: _0, .. } => typed!(_0: u64), It::Missing { 0: _0, .. } => typed!(_0: u64), It::TooLate { index, before, .. } => typed!(index: u64, before: u64), It::Impossible { index, what, state, .. } => typed!(index: u64, what: String, state: String), _ => {} } }
fn _166(it: &checkers::certificate::Refused) { use checkers::certificate::Refused as It; let (It::OtherCheck { what: _, found: _, asked: _ } | It::OtherHistory | It::NoSuchPart(_) | It::PartTwice(_) | It::PartMissing(_) | It::NoSuchOperation(_) | It::Failed(_) | It::SaysNothing(_) | It::OtherPart(_) | It::Twice(_) | It::Missing(_) | It::TooLate { index: _, before: _ } | It::Impossible { index: _, what: _, state: _ }) = it; }
const _: u32 = checkers::certificate::VERSION;
fn _168<E>(it: &checkers::certificate::VerifyError<E>) { use checkers::certificate::VerifyError as It; match it { It::Refused { 0: _0, .. } => typed!(_0: checkers::certificate::Refusal), It::Judge { 0: _0, .. } => typed!(_0: checkers::JudgeError), It::Read { 0: _0, .. } => typed!(_0: E), _ => {} } }
fn _169<E>(it: &checkers::certificate::VerifyError<E>) { use checkers::certificate::VerifyError as It; let (It::Refused(_) | It::Judge(_) | It::Read(_)) = it; }
const _: fn(&histories::Operations<'_>, &checkers::ModelOptions, &checkers::Limits, &checkers::Cancel) -> Result<checkers::certificate::Certificate, checkers::certificate::CertifyError> = checkers::certificate::certify;
fn _171<M: checkers::Model>() -> fn(&M, &histories::Operations<'_>, &checkers::Limits, &checkers::Cancel) -> Result<Vec<checkers::certificate::PartOrder>, checkers::certificate::CertifyError> { checkers::certificate::certify_of::<M> }
fn _172<E>(a0: &histories::Operations<'_>, a1: &checkers::ModelOptions, a2: &checkers::certificate::Header, a3: impl IntoIterator<Item = Result<checkers::certificate::PartOrder, E>>) -> Result<checkers::certificate::Accepted, checkers::certificate::VerifyError<E>> { checkers::certificate::verify::<E>(a0, a1, a2, a3) }
const _: fn(&histories::Operations<'_>, &[histories::Event]) -> checkers::Check = checkers::durability;
use checkers::engines as _;
numbered!(checkers::engines::Engine: Zones = 0, Set = 1);
fn _176(it: &checkers::engines::Engine) { use checkers::engines::Engine as It; let (It::Zones | It::Set) = it; }
const _: fn(&[u8]) -> Option<String> = checkers::engines::disagreement;
const _: fn(&checkers::Counterexample, usize) -> Vec<String> = checkers::lanes;
use checkers::laws as _;
fn _180(it: &checkers::laws::Effort) { match it { checkers::laws::Effort { seed, parts_max, operations_max, states_max, histories, history_operations_max, .. } => typed!(seed: u64, parts_max: usize, operations_max: usize, states_max: usize, histories: u64, history_operations_max: usize) } }
fn _181(it: &checkers::laws::Effort) { let checkers::laws::Effort { seed: _, parts_max: _, operations_max: _, states_max: _, histories: _, history_operations_max: _ } = it; }
numbered!(checkers::laws::Law: Samples = 0, NoPanic = 1, Deterministic = 2, Equality = 3, UnknownOutcome = 4, Parts = 5, IsObserver = 6, StatesAfter = 7, Leaves = 8, Observed = 9, Lacks = 10, Marks = 11, Touches = 12, Moves = 13, Aspect = 14, Unobserved = 15, RegisterView = 16, Monitor = 17, Verdict = 18);
fn _183(it: &checkers::laws::Law) { use checkers::laws::Law as It; let (It::Samples | It::NoPanic | It::Deterministic | It::Equality | It::UnknownOutcome | It::Parts | It::IsObserver | It::StatesAfter | It::Leaves | It::Observed | It::Lacks | It::Marks | It::Touches | It::Moves | It::Aspect | It::Unobserved | It::RegisterView | It::Monitor | It::Verdict) = it; }
fn _184(it: &checkers::laws::LawViolation) { match it { checkers::laws::LawViolation { model, law, what, state, operations, .. } => typed!(model: &'static str, law: checkers::laws::Law, what: String, state: Option<String>, operations: Vec<String>) } }
fn _185(it: &checkers::laws::LawViolation) { let checkers::laws::LawViolation { model: _, law: _, what: _, state: _, operations: _ } = it; }
fn _186(it: &checkers::laws::Report) { match it { checkers::laws::Report { linearizable, contradictory, .. } => typed!(linearizable: u64, contradictory: u64) } }
fn _187<M: checkers::Model>() -> fn(&M, &[histories::Operation], &checkers::laws::Effort) -> Result<checkers::laws::Report, checkers::laws::LawViolation> { checkers::laws::check::<M> }
const _: fn(&histories::Operations<'_>, &checkers::ModelOptions, &checkers::Limits, &checkers::Cancel) -> Result<checkers::Judgement, checkers::JudgeError> = checkers::linearizability;
fn _189<M: checkers::Model>() -> fn(&M, &histories::Operations<'_>, &checkers::Limits, &checkers::Cancel) -> Result<checkers::Judgement, checkers::ModelError> { checkers::linearizability_of::<M> }
use checkers::oracle as _;
fn _191<Op>(it: &checkers::oracle::Interval<Op>) { match it { checkers::oracle::Interval { op, begins, ends, .. } => typed!(op: Op, begins: u64, ends: Option<u64>) } }
fn _192<Op>(it: &checkers::oracle::Interval<Op>) { let checkers::oracle::Interval { op: _, begins: _, ends: _ } = it; }
const _: usize = checkers::oracle::OPERATIONS_MAX;
fn _194<M: checkers::Model>() -> fn(&M, &<M as checkers::Model>::State, &[checkers::oracle::Interval<<M as checkers::Model>::Op>], u64) -> Option<bool> { checkers::oracle::is_linearizable::<M> }
const _: fn(&[histories::Event]) -> Option<checkers::Check> = checkers::recovery;
const _: fn(&histories::Operations<'_>, &[histories::Event], &[histories::FaultSpan]) -> Option<checkers::Check> = checkers::replicas;
const _: fn(&histories::Operations<'_>) -> Option<histories::Value> = checkers::starting_balances;
const _: [checkers::Analysis; 17] = <checkers::Analysis>::ALL;
const _: [checkers::Consistency; 16] = <checkers::Consistency>::ALL;
const _: [checkers::ModelKind; 15] = <checkers::ModelKind>::ALL;
const _: [checkers::Pattern; 7] = <checkers::Pattern>::ALL;
const _: [checkers::laws::Law; 19] = <checkers::laws::Law>::ALL;
const _: fn(&'static str) -> checkers::Check = <checkers::Check>::valid;
const _: fn(&'static str, Vec<u64>) -> Option<checkers::Latency> = <checkers::Latency>::of;
const _: fn(&checkers::Anomaly) -> Option<checkers::Pattern> = <checkers::Anomaly>::pattern;
const _: fn(&checkers::Cancel) -> bool = <checkers::Cancel>::has_violation;
const _: fn(&checkers::Cancel) -> bool = <checkers::Cancel>::is_cancelled;
const _: fn(&checkers::Cancel) = <checkers::Cancel>::cancel;
const _: fn(&checkers::Cancel) = <checkers::Cancel>::note_violation;
const _: fn(&checkers::CoreOperation) -> bool = <checkers::CoreOperation>::is_bounded;
const _: fn(&checkers::Counterexample) -> Option<checkers::Pattern> = <checkers::Counterexample>::pattern;
const _: fn(&checkers::Counterexample) -> bool = <checkers::Counterexample>::is_abridged;
const _: fn(&checkers::Guarantees) -> Vec<String> = <checkers::Guarantees>::lines;
const _: fn(&checkers::ModelOptions, checkers::OnlineLimits) -> Result<checkers::Online, checkers::InitialError> = <checkers::Online>::new;
const _: fn(&checkers::Online) -> Option<histories::Point> = <checkers::Online>::checked_through;
const _: fn(&checkers::Online) -> u64 = <checkers::Online>::operations;
const _: fn(&checkers::Online) -> u64 = <checkers::Online>::undecided_parts;
const _: fn(&checkers::Online) -> u64 = <checkers::Online>::violations;
const _: fn(&checkers::Online) -> usize = <checkers::Online>::bytes;
const _: fn(&checkers::OnlinePositions) -> Option<String> = <checkers::OnlinePositions>::violation;
const _: fn(&checkers::OnlinePositions) -> usize = <checkers::OnlinePositions>::bytes;
const _: fn(&checkers::Pile) -> usize = <checkers::Pile>::height;
const _: fn(&checkers::engines::Registers, checkers::engines::Engine, &checkers::Limits, &checkers::Cancel) -> Option<checkers::Verdict> = <checkers::engines::Registers>::decide;
const _: fn(&checkers::laws::Report) -> Vec<checkers::laws::Law> = <checkers::laws::Report>::untried;
const _: fn(&checkers::laws::Report, checkers::laws::Law) -> u64 = <checkers::laws::Report>::cases;
const _: fn(&histories::Operations<'_>, &checkers::ModelOptions) -> Option<checkers::engines::Registers> = <checkers::engines::Registers>::read;
const _: fn(&histories::Operations<'_>, &checkers::ModelOptions) -> checkers::certificate::Header = <checkers::certificate::Header>::new;
const _: fn(&mut checkers::Online) -> Result<(), checkers::ModelError> = <checkers::Online>::finish;
const _: fn(&mut checkers::Online) = <checkers::Online>::catch_up;
const _: fn(&mut checkers::Online, &histories::Event) -> Result<(), checkers::ModelError> = <checkers::Online>::push;
const _: fn(&mut checkers::OnlinePositions, &histories::Event, histories::Position) = <checkers::OnlinePositions>::push;
const _: fn() -> checkers::Cancel = <checkers::Cancel>::new;
const _: fn(Option<&histories::Value>) -> Result<checkers::FencedLock, checkers::InitialError> = <checkers::FencedLock>::new;
const _: fn(Option<&histories::Value>) -> Result<checkers::FifoQueue, checkers::InitialError> = <checkers::FifoQueue>::new;
const _: fn(Option<&histories::Value>) -> Result<checkers::Mutex, checkers::InitialError> = <checkers::Mutex>::new;
const _: fn(Option<&histories::Value>) -> Result<checkers::PriorityQueue, checkers::InitialError> = <checkers::PriorityQueue>::new;
const _: fn(Option<&histories::Value>) -> Result<checkers::ReentrantMutex, checkers::InitialError> = <checkers::ReentrantMutex>::new;
const _: fn(Option<&histories::Value>) -> Result<checkers::Stack, checkers::InitialError> = <checkers::Stack>::new;
const _: fn(Option<&histories::Value>) -> checkers::OnlinePositions = <checkers::OnlinePositions>::new;
const _: fn(Option<&histories::Value>, checkers::NilReads) -> Result<checkers::AppendList, checkers::InitialError> = <checkers::AppendList>::new;
const _: fn(Option<&histories::Value>, checkers::NilReads) -> Result<checkers::Bank, checkers::InitialError> = <checkers::Bank>::new;
const _: fn(Option<&histories::Value>, checkers::NilReads) -> Result<checkers::Counter, checkers::InitialError> = <checkers::Counter>::new;
const _: fn(Option<&histories::Value>, checkers::NilReads) -> Result<checkers::Kv, checkers::InitialError> = <checkers::Kv>::new;
const _: fn(Option<&histories::Value>, checkers::NilReads) -> Result<checkers::MultiRegister, checkers::InitialError> = <checkers::MultiRegister>::new;
const _: fn(Option<&histories::Value>, checkers::NilReads) -> Result<checkers::Set, checkers::InitialError> = <checkers::Set>::new;
const _: fn(Option<&histories::Value>, checkers::NilReads) -> Result<checkers::VersionedRegister, checkers::InitialError> = <checkers::VersionedRegister>::new;
const _: fn(checkers::Analysis) -> &'static str = <checkers::Analysis>::as_str;
const _: fn(checkers::Analysis) -> bool = <checkers::Analysis>::is_of_transactions;
const _: fn(checkers::Analysis, &histories::Operations<'_>, &checkers::AnalysisContext<'_>) -> checkers::Check = <checkers::Analysis>::check;
const _: fn(checkers::Check, Vec<String>) -> checkers::Check = <checkers::Check>::with_details;
const _: fn(checkers::Consistency) -> &'static str = <checkers::Consistency>::as_str;
const _: fn(checkers::Guarantee) -> &'static str = <checkers::Guarantee>::as_str;
const _: fn(checkers::ModelKind) -> &'static str = <checkers::ModelKind>::as_str;
const _: fn(checkers::ModelKind) -> checkers::ModelOptions = <checkers::ModelOptions>::new;
const _: fn(checkers::Pattern) -> &'static str = <checkers::Pattern>::as_str;
const _: fn(checkers::Verdict) -> &'static str = <checkers::Verdict>::as_str;
const _: fn(checkers::laws::Law) -> &'static str = <checkers::laws::Law>::as_str;
const _: fn(histories::Value, checkers::NilReads) -> checkers::Register = <checkers::Register>::new;
const _: fn(histories::Value, checkers::NilReads) -> checkers::Register = <checkers::Register>::with_cas;
const _: fn(u64, u64, Vec<checkers::Check>, Option<checkers::Counterexample>) -> checkers::Report = <checkers::Report>::new;
const _: for<'s> fn(&'s checkers::Online) -> &'s [checkers::OnlineUndecided] = <checkers::Online>::undecided;
const _: for<'s> fn(&'s checkers::Online) -> Option<&'s checkers::OnlineViolation> = <checkers::Online>::violation;
fn _263(a0: &'static str, a1: &histories::Operation, a2: impl Into<String>, a3: impl Into<String>) -> checkers::ModelError { <checkers::ModelError>::new(a0, a1, a2, a3) }
fn _264(a0: &'static str, a1: impl Into<String>) -> checkers::Check { <checkers::Check>::invalid(a0, a1) }
fn _265(a0: &'static str, a1: impl Into<String>) -> checkers::Check { <checkers::Check>::unknown(a0, a1) }
fn _266(a0: checkers::Check, a1: impl Into<String>) -> checkers::Check { <checkers::Check>::with_hint(a0, a1) }
fn _267(it: checkers::Analysis) -> impl Clone + Copy + Debug + Display + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + std::str::FromStr<Err = checkers::UnknownAnalysis> { it }
fn _268(it: checkers::Anomaly) -> impl Clone + Debug + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _269(it: checkers::AppendList) -> impl Clone + Debug + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + checkers::Model<State = Arc<[histories::Value]>, Op = checkers::AppendListOp> { it }
fn _270(it: checkers::AppendListOp) -> impl Clone + Debug + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + std::hash::Hash { it }
fn _271(it: checkers::Bank) -> impl Clone + Debug + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + checkers::Model<State = Arc<Vec<(Arc<str>, i64)>>, Op = checkers::BankOp> { it }
fn _272(it: checkers::BankOp) -> impl Clone + Debug + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + std::hash::Hash { it }
fn _273(it: checkers::Cancel) -> impl Clone + Debug + Default + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe { it }
fn _274(it: checkers::Check) -> impl Clone + Debug + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _275(it: checkers::Consistency) -> impl Clone + Copy + Debug + Default + Display + Eq + Ord + PartialEq + PartialOrd + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + std::str::FromStr<Err = checkers::UnknownConsistency> { it }
fn _276(it: checkers::Contention) -> impl Clone + Copy + Debug + Default + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe { it }
fn _277(it: checkers::CoreOperation) -> impl Clone + Debug + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _278(it: checkers::Counter) -> impl Clone + Debug + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + checkers::Model<State = i128, Op = checkers::CounterOp> { it }
fn _279(it: checkers::CounterOp) -> impl Clone + Debug + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + std::hash::Hash { it }
fn _280(it: checkers::Counterexample) -> impl Clone + Debug + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _281(it: checkers::Element) -> impl Clone + Debug + Eq + Ord + PartialEq + PartialOrd + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + std::hash::Hash { it }
fn _282(it: checkers::Fence) -> impl Clone + Debug + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + std::hash::Hash { it }
fn _283(it: checkers::FencedLock) -> impl Clone + Debug + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + checkers::Model<State = checkers::Fence, Op = checkers::FencedLockOp> { it }
fn _284(it: checkers::FencedLockOp) -> impl Clone + Debug + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + std::hash::Hash { it }
fn _285(it: checkers::FifoQueue) -> impl Clone + Debug + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + checkers::Model<State = Arc<Vec<histories::Value>>, Op = checkers::FifoQueueOp> { it }
fn _286(it: checkers::FifoQueueOp) -> impl Clone + Debug + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + std::hash::Hash { it }
fn _287(it: checkers::Finding) -> impl Clone + Debug + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _288(it: checkers::Findings) -> impl Clone + Debug + Default + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _289(it: checkers::Guarantee) -> impl Clone + Copy + Debug + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _290(it: checkers::Guarantees) -> impl Clone + Debug + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _291(it: checkers::Hold) -> impl Clone + Debug + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + std::hash::Hash { it }
fn _292(it: checkers::InitialError) -> impl Clone + Debug + Display + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + std::error::Error { it }
fn _293(it: checkers::JudgeError) -> impl Clone + Debug + Display + Eq + From<checkers::InitialError> + From<checkers::ModelError> + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + std::error::Error { it }
fn _294(it: checkers::Judgement) -> impl Clone + Debug + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe { it }
fn _295(it: checkers::Kv) -> impl Clone + Debug + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + checkers::Model<State = Option<Arc<str>>, Op = checkers::KvOp> { it }
fn _296(it: checkers::KvOp) -> impl Clone + Debug + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + std::hash::Hash { it }
fn _297(it: checkers::Latency) -> impl Clone + Debug + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _298(it: checkers::Limits) -> impl Clone + Copy + Debug + Default + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe { it }
fn _299(it: checkers::Marks) -> impl Clone + Debug + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe { it }
fn _300(it: checkers::ModelError) -> impl Clone + Debug + Display + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + std::error::Error { it }
fn _301(it: checkers::ModelKind) -> impl Clone + Copy + Debug + Display + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + std::str::FromStr<Err = checkers::UnknownModel> { it }
fn _302(it: checkers::ModelOptions) -> impl Clone + Debug + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe { it }
fn _303(it: checkers::Monitored) -> impl Clone + Debug + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe { it }
fn _304(it: checkers::Moves) -> impl Clone + Debug + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe { it }
fn _305(it: checkers::MultiRegister) -> impl Clone + Debug + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + checkers::Model<State = Arc<Vec<(histories::Value, histories::Value)>>, Op = checkers::Transaction> { it }
fn _306(it: checkers::Mutex) -> impl Clone + Debug + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + checkers::Model<State = Option<checkers::Owner>, Op = checkers::MutexOp> { it }
fn _307(it: checkers::MutexOp) -> impl Clone + Debug + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + std::hash::Hash { it }
fn _308(it: checkers::NilReads) -> impl Clone + Copy + Debug + Default + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe { it }
fn _309(it: checkers::Online) -> impl Debug + Send + Sync + Unpin { it }
fn _310(it: checkers::OnlineLimit) -> impl Clone + Copy + Debug + Display + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + std::error::Error + std::hash::Hash { it }
fn _311(it: checkers::OnlineLimits) -> impl Clone + Copy + Debug + Default + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe { it }
fn _312(it: checkers::OnlinePositions) -> impl Debug + Default + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe { it }
fn _313(it: checkers::OnlineUndecided) -> impl Clone + Debug + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe { it }
fn _314(it: checkers::OnlineViolation) -> impl Clone + Debug + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe { it }
fn _315(it: checkers::Owner) -> impl Clone + Debug + Display + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + std::hash::Hash { it }
fn _316(it: checkers::Pattern) -> impl Clone + Copy + Debug + Display + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + std::hash::Hash { it }
fn _317(it: checkers::Pile) -> impl Clone + Debug + Default + Drop + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + std::hash::Hash { it }
fn _318(it: checkers::PriorityQueue) -> impl Clone + Debug + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + checkers::Model<State = Arc<[i64]>, Op = checkers::PriorityQueueOp> { it }
fn _319(it: checkers::PriorityQueueOp) -> impl Clone + Debug + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + std::hash::Hash { it }
fn _320(it: checkers::ReentrantMutex) -> impl Clone + Debug + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + checkers::Model<State = Option<checkers::Hold>, Op = checkers::ReentrantMutexOp> { it }
fn _321(it: checkers::ReentrantMutexOp) -> impl Clone + Debug + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + std::hash::Hash { it }
fn _322(it: checkers::Register) -> impl Clone + Debug + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + checkers::Model<State = histories::Value, Op = checkers::RegisterOp> { it }
fn _323(it: checkers::RegisterOp) -> impl Clone + Debug + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + std::hash::Hash { it }
fn _324(it: checkers::RegisterView) -> impl Clone + Debug + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe { it }
fn _325(it: checkers::Report) -> impl Clone + Debug + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _326(it: checkers::Set) -> impl Clone + Debug + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + checkers::Model<State = Arc<Vec<checkers::Element>>, Op = checkers::SetOp> { it }
fn _327(it: checkers::SetOp) -> impl Clone + Debug + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + std::hash::Hash { it }
fn _328(it: checkers::Stack) -> impl Clone + Debug + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + checkers::Model<State = checkers::Pile, Op = checkers::StackOp> { it }
fn _329(it: checkers::StackOp) -> impl Clone + Debug + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + std::hash::Hash { it }
fn _330(it: checkers::StaleRead) -> impl Clone + Debug + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _331(it: checkers::Staleness) -> impl Clone + Debug + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _332(it: checkers::Standing) -> impl Clone + Copy + Debug + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _333(it: checkers::Touches) -> impl Clone + Debug + Default + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe { it }
fn _334(it: checkers::Transaction) -> impl Clone + Debug + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + std::hash::Hash { it }
fn _335(it: checkers::Transfer) -> impl Clone + Debug + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + std::hash::Hash { it }
fn _336(it: checkers::UnknownAnalysis) -> impl Clone + Debug + Display + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + std::error::Error { it }
fn _337(it: checkers::UnknownConsistency) -> impl Clone + Debug + Display + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + std::error::Error { it }
fn _338(it: checkers::UnknownModel) -> impl Clone + Debug + Display + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + std::error::Error { it }
fn _339(it: checkers::Verdict) -> impl Clone + Copy + Debug + Display + Eq + Ord + PartialEq + PartialOrd + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize + std::hash::Hash { it }
fn _340(it: checkers::Versioned) -> impl Clone + Debug + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + std::hash::Hash { it }
fn _341(it: checkers::VersionedOp) -> impl Clone + Debug + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + std::hash::Hash { it }
fn _342(it: checkers::VersionedRegister) -> impl Clone + Debug + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + checkers::Model<State = checkers::Versioned, Op = checkers::VersionedOp> { it }
fn _343(it: checkers::Witness) -> impl Clone + Debug + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + for<'any> From<&'any histories::Operation> + serde::Serialize { it }
fn _344(it: checkers::certificate::Accepted) -> impl Clone + Copy + Debug + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe { it }
fn _345(it: checkers::certificate::Certificate) -> impl Clone + Debug + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe { it }
fn _346(it: checkers::certificate::CertifyError) -> impl Clone + Debug + Display + Eq + From<checkers::JudgeError> + From<checkers::ModelError> + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + std::error::Error { it }
fn _347(it: checkers::certificate::Header) -> impl Clone + Debug + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _348(it: checkers::certificate::PartOrder) -> impl Clone + Debug + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _349(it: checkers::certificate::Refusal) -> impl Clone + Debug + Display + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + std::error::Error { it }
fn _350(it: checkers::certificate::Refused) -> impl Clone + Debug + Display + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + std::error::Error { it }
fn _351(it: checkers::engines::Engine) -> impl Clone + Copy + Debug + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe { it }
fn _352(it: checkers::engines::Registers) -> impl Debug + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe { it }
fn _353(it: checkers::laws::Effort) -> impl Clone + Copy + Debug + Default + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe { it }
fn _354(it: checkers::laws::Law) -> impl Clone + Copy + Debug + Display + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + std::hash::Hash { it }
fn _355(it: checkers::laws::LawViolation) -> impl Clone + Debug + Display + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + std::error::Error { it }
fn _356(it: checkers::laws::Report) -> impl Clone + Debug + Display + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe { it }
fn _357<'a, Op: 'a, V: Eq + std::hash::Hash + 'a>(a0: V, a1: impl IntoIterator<Item = &'a Op>, a2: impl Fn(&'a Op) -> Option<checkers::Access<V>>) -> Option<checkers::RegisterView> { <checkers::RegisterView>::of::<Op, V>(a0, a1, a2) }
fn _358<'a>(it: checkers::AnalysisContext<'a>) -> impl Clone + Copy + Debug + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe { it }
fn _359<'de>(it: checkers::certificate::Header) -> impl serde::de::Deserialize<'de> { it }
fn _360<'de>(it: checkers::certificate::PartOrder) -> impl serde::de::Deserialize<'de> { it }
fn _361<'m, M: Debug + checkers::Model>(it: checkers::certificate::Verifier<'m, M>) -> impl Debug where <M as checkers::Model>::Op: Debug { it }
fn _362<'m, M: checkers::Model>() -> fn(&'m M, &histories::Operations<'_>) -> Result<checkers::certificate::Verifier<'m, M>, checkers::ModelError> { <checkers::certificate::Verifier<'m, M>>::new }
fn _363<'m, M: checkers::Model>() -> fn(&mut checkers::certificate::Verifier<'m, M>, &checkers::certificate::PartOrder) -> Result<(), checkers::certificate::Refusal> { <checkers::certificate::Verifier<'m, M>>::check }
fn _364<'m, M: checkers::Model>() -> fn(checkers::certificate::Verifier<'m, M>) -> Result<checkers::certificate::Accepted, checkers::certificate::Refusal> { <checkers::certificate::Verifier<'m, M>>::finish }
fn _365<'m, M: checkers::Model>(it: checkers::certificate::Verifier<'m, M>) -> impl RefUnwindSafe where M: RefUnwindSafe, <M as checkers::Model>::Op: RefUnwindSafe { it }
fn _366<'m, M: checkers::Model>(it: checkers::certificate::Verifier<'m, M>) -> impl Send + Sync { it }
fn _367<'m, M: checkers::Model>(it: checkers::certificate::Verifier<'m, M>) -> impl Unpin where <M as checkers::Model>::Op: Unpin { it }
fn _368<'m, M: checkers::Model>(it: checkers::certificate::Verifier<'m, M>) -> impl UnwindSafe where M: RefUnwindSafe, <M as checkers::Model>::Op: UnwindSafe { it }
fn _369<'s>(a0: &'s checkers::Pile) -> impl Iterator<Item = &'s histories::Value> { <checkers::Pile>::elements(a0) }
fn _370<E: Debug>(it: checkers::certificate::VerifyError<E>) -> impl Debug { it }
fn _371<E>(it: checkers::certificate::VerifyError<E>) -> impl Display where E: Display { it }
fn _372<E>(it: checkers::certificate::VerifyError<E>) -> impl RefUnwindSafe where E: RefUnwindSafe { it }
fn _373<E>(it: checkers::certificate::VerifyError<E>) -> impl Send where E: Send { it }
fn _374<E>(it: checkers::certificate::VerifyError<E>) -> impl Sync where E: Sync { it }
fn _375<E>(it: checkers::certificate::VerifyError<E>) -> impl Unpin where E: Unpin { it }
fn _376<E>(it: checkers::certificate::VerifyError<E>) -> impl UnwindSafe where E: UnwindSafe { it }
fn _377<E>(it: checkers::certificate::VerifyError<E>) -> impl std::error::Error where checkers::certificate::VerifyError<E>: Debug + Display { it }
fn _378<M: checkers::Model + Send + 'static>() -> fn(M, checkers::OnlineLimits) -> checkers::Online { <checkers::Online>::of::<M> }
fn _379<Op: Clone>(it: checkers::oracle::Interval<Op>) -> impl Clone { it }
fn _380<Op: Debug>(it: checkers::oracle::Interval<Op>) -> impl Debug { it }
fn _381<Op: Eq>(it: checkers::oracle::Interval<Op>) -> impl Eq { it }
fn _382<Op: PartialEq>(it: checkers::oracle::Interval<Op>) -> impl PartialEq { it }
fn _383<Op>(it: checkers::oracle::Interval<Op>) -> impl RefUnwindSafe where Op: RefUnwindSafe { it }
fn _384<Op>(it: checkers::oracle::Interval<Op>) -> impl Send where Op: Send { it }
fn _385<Op>(it: checkers::oracle::Interval<Op>) -> impl Sync where Op: Sync { it }
fn _386<Op>(it: checkers::oracle::Interval<Op>) -> impl Unpin where Op: Unpin { it }
fn _387<Op>(it: checkers::oracle::Interval<Op>) -> impl UnwindSafe where Op: UnwindSafe { it }
fn _388<V: Clone>(it: checkers::Access<V>) -> impl Clone { it }
fn _389<V: Copy>(it: checkers::Access<V>) -> impl Copy { it }
fn _390<V: Debug>(it: checkers::Access<V>) -> impl Debug { it }
fn _391<V: Eq>(it: checkers::Access<V>) -> impl Eq { it }
fn _392<V: PartialEq>(it: checkers::Access<V>) -> impl PartialEq { it }
fn _393<V: std::hash::Hash>(it: checkers::Access<V>) -> impl std::hash::Hash { it }
fn _394<V>(it: checkers::Access<V>) -> impl RefUnwindSafe where V: RefUnwindSafe { it }
fn _395<V>(it: checkers::Access<V>) -> impl Send where V: Send { it }
fn _396<V>(it: checkers::Access<V>) -> impl Sync where V: Sync { it }
fn _397<V>(it: checkers::Access<V>) -> impl Unpin where V: Unpin { it }
fn _398<V>(it: checkers::Access<V>) -> impl UnwindSafe where V: UnwindSafe { it }
fn _399(it: cluster::network::Addresses) -> cluster::Addresses { it }
numbered!(cluster::Backend: Switch = 0, Bridge = 1);
fn _401(it: &cluster::Backend) { use cluster::Backend as It; let (It::Switch | It::Bridge) = it; }
fn _402(it: cluster::network::Backend) -> cluster::Backend { it }
fn _403(it: &cluster::CaptureSpec) { match it { cluster::CaptureSpec { path, frame_bytes_max, .. } => typed!(path: PathBuf, frame_bytes_max: u32) } }
fn _404(it: &cluster::CaptureSpec) { let cluster::CaptureSpec { path: _, frame_bytes_max: _ } = it; }
fn _405(it: cluster::switch::CaptureSpec) -> cluster::CaptureSpec { it }
fn _406(it: &cluster::ClusterError) { use cluster::ClusterError as It; match it { It::Names { 0: _0, .. } => typed!(_0: String), It::NoSuchNode { 0: _0, .. } => typed!(_0: String), It::File { path, error, .. } => typed!(path: String, error: std::io::Error), It::Network { 0: _0, .. } => typed!(_0: cluster::SystemCall), It::Netlink { action, error, .. } => typed!(action: String, error: rtnetlink::Error), It::Unavailable { 0: _0, .. } => typed!(_0: faults::Unavailable), It::AddressInUse { node, address, .. } => typed!(node: String, address: std::net::SocketAddr), It::Node { action, node, error, .. } => typed!(action: &'static str, node: String, error: std::io::Error), It::NotPrepared { node, command, how, tail, .. } => typed!(node: String, command: String, how: String, tail: String), It::ExitedEarly { 0: _0, .. } => typed!(_0: cluster::NodeExit), It::NotReady { node, limit_ms, why, tail, .. } => typed!(node: String, limit_ms: u64, why: String, tail: String), _ => {} } }
fn _407(it: &cluster::ClusterError) { use cluster::ClusterError as It; let (It::Names(_) | It::NoSuchNode(_) | It::File { path: _, error: _ } | It::Network(_) | It::Netlink { action: _, error: _ } | It::Unavailable(_) | It::AddressInUse { node: _, address: _ } | It::Node { action: _, node: _, error: _ } | It::NotPrepared { node: _, command: _, how: _, tail: _ } | It::ExitedEarly(_) | It::NotReady { node: _, limit_ms: _, why: _, tail: _ }) = it; }
fn _408(it: &cluster::ClusterSpec) { match it { cluster::ClusterSpec { addresses, nodes, network, disk_faults, one_by_one, ready_limit_ms, on_exit, .. } => typed!(addresses: cluster::Addresses, nodes: Vec<cluster::NodeSpec>, network: cluster::NetworkSpec, disk_faults: bool, one_by_one: bool, ready_limit_ms: u64, on_exit: cluster::ExitCallback) } }
fn _409(it: &cluster::ClusterSpec) { let cluster::ClusterSpec { addresses: _, nodes: _, network: _, disk_faults: _, one_by_one: _, ready_limit_ms: _, on_exit: _ } = it; }
fn _410(it: cluster::network::Entrance) -> cluster::Entrance { it }
fn _411(it: cluster::ExitCallback) -> Arc<dyn Fn(cluster::NodeExit) + Send + Sync> { it }
fn _412(it: cluster::node::ExitCallback) -> Arc<dyn Fn(cluster::NodeExit) + Send + Sync> { it }
numbered!(cluster::Mode: Sandbox = 0, Plain = 1);
fn _414(it: &cluster::Mode) { use cluster::Mode as It; let (It::Sandbox | It::Plain) = it; }
fn _415(it: &cluster::NetworkSpec) { match it { cluster::NetworkSpec { backend, seed, capture, .. } => typed!(backend: cluster::Backend, seed: u64, capture: Option<cluster::CaptureSpec>) } }
fn _416(it: &cluster::NetworkSpec) { let cluster::NetworkSpec { backend: _, seed: _, capture: _ } = it; }
fn _417(it: cluster::network::NetworkSpec) -> cluster::NetworkSpec { it }
fn _418(it: &cluster::NodeCommand) { match it { cluster::NodeCommand { program, args, env, user, .. } => typed!(program: PathBuf, args: Vec<std::ffi::OsString>, env: Vec<(std::ffi::OsString, std::ffi::OsString)>, user: Option<cluster::User>) } }
fn _419(it: &cluster::NodeCommand) { let cluster::NodeCommand { program: _, args: _, env: _, user: _ } = it; }
fn _420(it: cluster::node::NodeCommand) -> cluster::NodeCommand { it }
fn _421(it: &cluster::NodeExit) { match it { cluster::NodeExit { node, status, last_lines, .. } => typed!(node: faults::Name, status: std::process::ExitStatus, last_lines: Vec<String>) } }
fn _422(it: &cluster::NodeExit) { let cluster::NodeExit { node: _, status: _, last_lines: _ } = it; }
fn _423(it: cluster::node::NodeExit) -> cluster::NodeExit { it }
fn _424(it: &cluster::NodeSpec) { match it { cluster::NodeSpec { name, commands, prepare, data_dir, log_dir, readiness, .. } => typed!(name: faults::Name, commands: Vec<cluster::NodeCommand>, prepare: Vec<cluster::NodeCommand>, data_dir: PathBuf, log_dir: PathBuf, readiness: cluster::Readiness) } }
fn _425(it: &cluster::NodeSpec) { let cluster::NodeSpec { name: _, commands: _, prepare: _, data_dir: _, log_dir: _, readiness: _ } = it; }
fn _426(it: cluster::node::NodeSpec) -> cluster::NodeSpec { it }
fn _427(it: &cluster::Pipes) { match it { cluster::Pipes { stdin, stdout, stderr, .. } => typed!(stdin: std::process::ChildStdin, stdout: std::process::ChildStdout, stderr: std::process::ChildStderr) } }
fn _428(it: &cluster::Pipes) { let cluster::Pipes { stdin: _, stdout: _, stderr: _ } = it; }
fn _429(it: &cluster::ProgramSpec) { match it { cluster::ProgramSpec { name, program, args, folder, .. } => typed!(name: faults::Name, program: PathBuf, args: Vec<std::ffi::OsString>, folder: PathBuf) } }
fn _430(it: &cluster::ProgramSpec) { let cluster::ProgramSpec { name: _, program: _, args: _, folder: _ } = it; }
fn _431(it: &cluster::Readiness) { use cluster::Readiness as It; match it { It::Started => {}, It::TcpPort { 0: _0, .. } => typed!(_0: u16), It::Answer { 0: _0, 1: _1, .. } => typed!(_0: u16, _1: cluster::node::Check), _ => {} } }
fn _432(it: &cluster::Readiness) { use cluster::Readiness as It; let (It::Started | It::TcpPort(_) | It::Answer(_, _)) = it; }
fn _433(it: cluster::node::Readiness) -> cluster::Readiness { it }
const _: u8 = cluster::SETUP_FAILED;
const _: u8 = cluster::sandbox::SETUP_FAILED;
fn _436(it: cluster::sandbox::Sandbox) -> cluster::Sandbox { it }
fn _437(it: &cluster::SandboxChild) { match it { cluster::SandboxChild { stdout, stderr, .. } => typed!(stdout: Option<std::process::ChildStdout>, stderr: Option<std::process::ChildStderr>) } }
fn _438(it: cluster::sandbox::SandboxChild) -> cluster::SandboxChild { it }
fn _439(it: cluster::StartCallback) -> Arc<dyn Fn(&faults::Name, &str) + Send + Sync> { it }
fn _440(it: cluster::node::StartCallback) -> Arc<dyn Fn(&faults::Name, &str) + Send + Sync> { it }
fn _441(it: &cluster::SystemCall) { match it { cluster::SystemCall { action, error, .. } => typed!(action: String, error: nix::errno::Errno) } }
fn _442(it: &cluster::SystemCall) { let cluster::SystemCall { action: _, error: _ } = it; }
fn _443(it: cluster::Teardown) -> BTreeMap<faults::Name, Vec<cluster::NodeCommand>> { it }
fn _444(it: &cluster::User) { use cluster::User as It; match it { It::Mapped { 0: _0, .. } => typed!(_0: u32), It::Real { 0: _0, 1: _1, .. } => typed!(_0: u32, _1: u32), _ => {} } }
fn _445(it: &cluster::User) { use cluster::User as It; let (It::Mapped(_) | It::Real(_, _)) = it; }
fn _446(it: cluster::node::User) -> cluster::User { it }
fn _447(it: &cluster::VersionSpec) { match it { cluster::VersionSpec { name, commands, .. } => typed!(name: String, commands: BTreeMap<faults::Name, Vec<cluster::NodeCommand>>) } }
fn _448(it: &cluster::VersionSpec) { let cluster::VersionSpec { name: _, commands: _ } = it; }
use cluster::doctor as _;
fn _450(it: &cluster::doctor::Ability) { match it { cluster::doctor::Ability { name, needed_for, available, cause, remedy, .. } => typed!(name: &'static str, needed_for: &'static str, available: bool, cause: Option<String>, remedy: Option<String>) } }
fn _451(it: &cluster::doctor::Ability) { let cluster::doctor::Ability { name: _, needed_for: _, available: _, cause: _, remedy: _ } = it; }
const _: fn() -> Vec<cluster::doctor::Ability> = cluster::doctor::examine;
const _: fn(&mut std::process::Command) = cluster::end_with_parent;
use cluster::hidden as _;
const _: &str = cluster::hidden::SUBCOMMAND;
const _: fn() -> bool = cluster::hidden::is_serving;
fn _457(a0: impl IntoIterator<Item = std::ffi::OsString>) -> Option<std::process::ExitCode> { cluster::hidden::run(a0) }
use cluster::network as _;
const _: &str = cluster::network::CONTROL;
const _: usize = cluster::network::NODES_MAX;
use cluster::node as _;
fn _462(it: cluster::node::Check) -> Arc<dyn Fn(std::net::Ipv4Addr) -> Result<(), String> + Send + Sync> { it }
use cluster::programs as _;
const _: fn(&str) -> Option<PathBuf> = cluster::programs::find;
const _: fn(&Path) -> bool = cluster::programs::is_program;
use cluster::remote as _;
fn _467(it: &cluster::remote::Healed) { match it { cluster::remote::Healed { folder, done, problems, .. } => typed!(folder: String, done: Vec<String>, problems: Vec<String>) } }
fn _468(it: &cluster::remote::Healed) { let cluster::remote::Healed { folder: _, done: _, problems: _ } = it; }
fn _469(it: &cluster::remote::Host) { match it { cluster::remote::Host { name, address, .. } => typed!(name: String, address: Option<std::net::Ipv4Addr>) } }
fn _470(it: &cluster::remote::Host) { let cluster::remote::Host { name: _, address: _ } = it; }
fn _471(it: cluster::remote::HostFacts) -> Vec<(&'static str, Result<(), faults::Unavailable>)> { it }
fn _472(it: &cluster::remote::HostOptions) { match it { cluster::remote::HostOptions { teardown, disk_faults, ordered_disks, own_data_dir, keep_data, capture_bytes, .. } => typed!(teardown: cluster::Teardown, disk_faults: bool, ordered_disks: bool, own_data_dir: bool, keep_data: bool, capture_bytes: Option<u32>) } }
fn _473(it: &cluster::remote::NodePlace) { match it { cluster::remote::NodePlace { name, address, folder, shell, .. } => typed!(name: faults::Name, address: std::net::Ipv4Addr, folder: PathBuf, shell: Option<cluster::remote::Shell>) } }
fn _474(it: &cluster::remote::NodePlace) { let cluster::remote::NodePlace { name: _, address: _, folder: _, shell: _ } = it; }
fn _475(it: &cluster::remote::RemoteError) { use cluster::remote::RemoteError as It; match it { It::NoHost { given, why, .. } => typed!(given: String, why: String), It::NoAddress { host, why, .. } => typed!(host: String, why: String), It::NoConnection { host, why, hint, .. } => typed!(host: String, why: String, hint: &'static str), It::NoAgent { place, why, hint, .. } => typed!(place: String, why: String, hint: &'static str), It::Refused { place, why, .. } => typed!(place: String, why: String), It::Lost { place, why, .. } => typed!(place: String, why: String), It::Unreachable { node, place, address, why, hint, .. } => typed!(node: String, place: String, address: std::net::SocketAddr, why: String, hint: &'static str), It::NotMet { 0: _0, .. } => typed!(_0: faults::Unavailable), It::NoEngine { why, hint, .. } => typed!(why: String, hint: &'static str), It::NoImage { image, why, hint, .. } => typed!(image: String, why: String, hint: String), It::Docker { action, said, .. } => typed!(action: String, said: String), It::Here { 0: _0, .. } => typed!(_0: String), _ => {} } }
fn _476(it: &cluster::remote::RemoteError) { use cluster::remote::RemoteError as It; let (It::NoHost { given: _, why: _ } | It::NoAddress { host: _, why: _ } | It::NoConnection { host: _, why: _, hint: _ } | It::NoAgent { place: _, why: _, hint: _ } | It::Refused { place: _, why: _ } | It::Lost { place: _, why: _ } | It::Unreachable { node: _, place: _, address: _, why: _, hint: _ } | It::NotMet(_) | It::NoEngine { why: _, hint: _ } | It::NoImage { image: _, why: _, hint: _ } | It::Docker { action: _, said: _ } | It::Here(_)) = it; }
fn _477(it: &cluster::remote::RemoteNode) { match it { cluster::remote::RemoteNode { spec, folder, files, logs, fetched, .. } => typed!(spec: cluster::NodeSpec, folder: PathBuf, files: Vec<(PathBuf, String)>, logs: Vec<PathBuf>, fetched: Vec<PathBuf>) } }
fn _478(it: &cluster::remote::RemoteNode) { let cluster::remote::RemoteNode { spec: _, folder: _, files: _, logs: _, fetched: _ } = it; }
fn _479(it: &cluster::remote::RemoteNodes) { match it { cluster::remote::RemoteNodes { nodes, programs, user, one_by_one, ready_limit_ms, on_exit, .. } => typed!(nodes: Vec<cluster::remote::RemoteNode>, programs: Vec<String>, user: Option<String>, one_by_one: bool, ready_limit_ms: u64, on_exit: cluster::ExitCallback) } }
fn _480(it: &cluster::remote::RemoteNodes) { let cluster::remote::RemoteNodes { nodes: _, programs: _, user: _, one_by_one: _, ready_limit_ms: _, on_exit: _ } = it; }
use cluster::remote::docker as _;
fn _482(it: &cluster::remote::docker::EngineFacts) { match it { cluster::remote::docker::EngineFacts { engine, facts, .. } => typed!(engine: String, facts: cluster::remote::HostFacts) } }
fn _483(it: &cluster::remote::docker::EngineFacts) { let cluster::remote::docker::EngineFacts { engine: _, facts: _ } = it; }
const _: fn() -> Result<cluster::remote::docker::EngineFacts, cluster::remote::RemoteError> = cluster::remote::docker::examine;
const _: fn() -> Result<Vec<cluster::remote::Healed>, cluster::remote::RemoteError> = cluster::remote::docker::heal;
const _: fn(&[cluster::remote::Host]) -> Vec<Result<cluster::remote::HostFacts, cluster::remote::RemoteError>> = cluster::remote::examine;
const _: fn(&[cluster::remote::Host]) -> Vec<Result<Vec<cluster::remote::Healed>, cluster::remote::RemoteError>> = cluster::remote::heal;
const _: fn() -> Vec<cluster::remote::Healed> = cluster::remote::heal_here;
use cluster::sandbox as _;
fn _490(it: &cluster::sandbox::SandboxError) { use cluster::sandbox::SandboxError as It; match it { It::Prepare { 0: _0, .. } => typed!(_0: cluster::SystemCall), It::Start { 0: _0, .. } => typed!(_0: std::io::Error), _ => {} } }
fn _491(it: &cluster::sandbox::SandboxError) { use cluster::sandbox::SandboxError as It; let (It::Prepare(_) | It::Start(_)) = it; }
use cluster::switch as _;
fn _493(it: &cluster::switch::Decision) { use cluster::switch::Decision as It; match it { It::Pass => {}, It::Cut => {}, It::Refuse => {}, It::Lose => {}, It::Corrupt { chance, repair, .. } => typed!(chance: u64, repair: bool), It::Duplicate { apart_us, .. } => typed!(apart_us: u64), It::Limit { kbit_per_s, queue_ms, .. } => typed!(kbit_per_s: u64, queue_ms: u64), It::Delay => {}, It::Overtake { hold_us, .. } => typed!(hold_us: u64), _ => {} } }
fn _494(it: &cluster::switch::Decision) { use cluster::switch::Decision as It; let (It::Pass | It::Cut | It::Refuse | It::Lose | It::Corrupt { chance: _, repair: _ } | It::Duplicate { apart_us: _ } | It::Limit { kbit_per_s: _, queue_ms: _ } | It::Delay | It::Overtake { hold_us: _ }) = it; }
fn _495(it: &cluster::switch::LinkCounts) { match it { cluster::switch::LinkCounts { forwarded, cut, refused, lost, corrupted, duplicated, held, reordered, queue_full, overflowed, .. } => typed!(forwarded: u64, cut: u64, refused: u64, lost: u64, corrupted: u64, duplicated: u64, held: u64, reordered: u64, queue_full: u64, overflowed: u64) } }
fn _496(it: &cluster::switch::LinkCounts) { let cluster::switch::LinkCounts { forwarded: _, cut: _, refused: _, lost: _, corrupted: _, duplicated: _, held: _, reordered: _, queue_full: _, overflowed: _ } = it; }
fn _497(it: &cluster::switch::LinkRule) { match it { cluster::switch::LinkRule { rule, counts, .. } => typed!(rule: Arc<faults::Rule>, counts: faults::RuleCounts) } }
const _: fn(&[(faults::Name, std::net::Ipv4Addr)]) -> Result<cluster::Addresses, cluster::ClusterError> = <cluster::Addresses>::given;
const _: fn(&[cluster::remote::Host], &[faults::Name]) -> Result<(cluster::remote::Remote, Vec<cluster::remote::NodePlace>), cluster::remote::RemoteError> = <cluster::remote::Remote>::connect;
const _: fn(&cluster::Addresses) -> cluster::Mode = <cluster::Addresses>::mode;
const _: fn(&cluster::Addresses, &cluster::NetworkSpec) -> Result<cluster::network::Network, cluster::ClusterError> = <cluster::network::Network>::build;
const _: fn(&cluster::Addresses, &str) -> Option<std::net::Ipv4Addr> = <cluster::Addresses>::of;
const _: fn(&cluster::Cluster) -> cluster::Entrance = <cluster::Cluster>::clients_entrance;
const _: fn(&cluster::Cluster) -> cluster::Entrance = <cluster::Cluster>::control_entrance;
const _: fn(&cluster::Cluster) = <cluster::Cluster>::order_disks;
const _: fn(&cluster::Cluster, &str) -> Result<Vec<i32>, cluster::ClusterError> = <cluster::Cluster>::node_pids;
const _: fn(&cluster::Cluster, &str, u64) -> Result<(), cluster::ClusterError> = <cluster::Cluster>::await_ready;
const _: fn(&cluster::Cluster, BTreeMap<faults::Name, Vec<cluster::NodeCommand>>) -> Result<(), cluster::ClusterError> = <cluster::Cluster>::restart_with;
const _: fn(&cluster::Entrance) -> Result<(), cluster::SystemCall> = <cluster::Entrance>::enter;
const _: fn(&cluster::Program) -> Option<std::process::ExitStatus> = <cluster::Program>::exit;
const _: fn(&cluster::Program) -> Result<histories::Value, cluster::ClusterError> = <cluster::Program>::kill;
const _: fn(&cluster::Program) -> Result<histories::Value, cluster::ClusterError> = <cluster::Program>::pause;
const _: fn(&cluster::Program) -> Result<histories::Value, cluster::ClusterError> = <cluster::Program>::resume;
const _: fn(&cluster::Program, Duration) -> Option<std::process::ExitStatus> = <cluster::Program>::exit_within;
const _: fn(&cluster::Program, Duration) -> Result<histories::Value, cluster::ClusterError> = <cluster::Program>::terminate;
const _: fn(&cluster::SandboxChild) -> Option<std::process::ExitStatus> = <cluster::SandboxChild>::try_wait;
const _: fn(&cluster::SandboxChild) -> Result<(), cluster::sandbox::SandboxError> = <cluster::SandboxChild>::kill;
const _: fn(&cluster::SandboxChild) -> std::process::ExitStatus = <cluster::SandboxChild>::wait;
const _: fn(&cluster::SandboxChild) -> u32 = <cluster::SandboxChild>::pid;
const _: fn(&cluster::network::Network) -> u64 = <cluster::network::Network>::missed_packets;
const _: fn(&cluster::network::Network, &faults::Link) -> Option<cluster::switch::LinkCounts> = <cluster::network::Network>::counts;
const _: fn(&cluster::network::Network, &str) -> Option<cluster::Entrance> = <cluster::network::Network>::entrance;
const _: fn(&cluster::remote::Host) -> Result<std::net::Ipv4Addr, cluster::remote::RemoteError> = <cluster::remote::Host>::resolve;
const _: fn(&cluster::remote::Remote) -> Option<cluster::remote::RemoteError> = <cluster::remote::Remote>::lost;
const _: fn(&cluster::remote::Remote) -> Vec<(std::time::Instant, String)> = <cluster::remote::Remote>::disturbances;
const _: fn(&cluster::remote::Remote, cluster::remote::RemoteNodes) -> Result<(), cluster::remote::RemoteError> = <cluster::remote::Remote>::start;
const _: fn(&cluster::remote::Remote, cluster::remote::RemoteNodes, cluster::remote::HostOptions) -> Result<(), cluster::remote::RemoteError> = <cluster::remote::Remote>::start_with;
const _: fn(&cluster::remote::Shell, &[String], u64) -> Result<String, String> = <cluster::remote::Shell>::run;
const _: fn(&cluster::switch::LinkRule) -> (u8, u64) = <cluster::switch::LinkRule>::order;
const _: fn(&cluster::switch::LinkRule) -> bool = <cluster::switch::LinkRule>::holds;
const _: fn(&cluster::switch::LinkRule) -> bool = <cluster::switch::LinkRule>::is_cut;
const _: fn(&cluster::switch::LinkRule) -> bool = <cluster::switch::LinkRule>::keeps_order;
const _: fn(&cluster::switch::LinkRule, &cluster::switch::LinkRule) -> bool = <cluster::switch::LinkRule>::is_same_as;
const _: fn(&cluster::switch::LinkRule, u32) -> u64 = <cluster::switch::LinkRule>::delay_us;
const _: fn(&cluster::switch::LinkRule, u64) -> bool = <cluster::switch::LinkRule>::is_in_force;
const _: fn(&mut cluster::Cluster, &[cluster::VersionSpec], &cluster::StartCallback) -> Result<(), cluster::ClusterError> = <cluster::Cluster>::set_versions;
const _: fn(&mut cluster::Cluster, Box<dyn faults::Commands + Send + Sync>) = <cluster::Cluster>::set_commands;
const _: fn(&mut cluster::Cluster, Box<dyn faults::Membership + Send + Sync>) = <cluster::Cluster>::set_membership;
const _: fn(&mut cluster::remote::Remote, Box<dyn faults::Commands + Send + Sync>) = <cluster::remote::Remote>::set_commands;
const _: fn(&mut cluster::remote::Remote, Box<dyn faults::Membership + Send + Sync>) = <cluster::remote::Remote>::set_membership;
const _: fn(&mut cluster::switch::LinkRule) -> cluster::switch::Decision = <cluster::switch::LinkRule>::decide;
const _: fn(&mut cluster::switch::LinkRule, usize, u64, (u64, u64)) -> Option<u64> = <cluster::switch::LinkRule>::pass_limit;
const _: fn(&str, &[faults::Name]) -> Result<(cluster::remote::Remote, Vec<cluster::remote::NodePlace>), cluster::remote::RemoteError> = <cluster::remote::Remote>::contain;
const _: fn() -> (cluster::Mode, Option<faults::Unavailable>) = <cluster::Mode>::detect;
const _: fn() -> cluster::Entrance = <cluster::Entrance>::plain;
const _: fn(Arc<faults::Rule>, u64, u8, u8, u64) -> cluster::switch::LinkRule = <cluster::switch::LinkRule>::new;
const _: fn(cluster::Cluster) -> Result<(), cluster::ClusterError> = <cluster::Cluster>::stop;
const _: fn(cluster::ClusterSpec) -> Result<cluster::Cluster, cluster::ClusterError> = <cluster::Cluster>::start;
const _: fn(cluster::ClusterSpec, cluster::Teardown) -> Result<cluster::Cluster, cluster::ClusterError> = <cluster::Cluster>::start_with_teardown;
const _: fn(cluster::ProgramSpec) -> Result<(cluster::Program, cluster::Pipes), cluster::ClusterError> = <cluster::Program>::start;
const _: fn(cluster::Sandbox) -> Result<cluster::SandboxChild, cluster::sandbox::SandboxError> = <cluster::Sandbox>::enter;
const _: fn(cluster::Sandbox, std::process::Stdio) -> cluster::Sandbox = <cluster::Sandbox>::stderr;
const _: fn(cluster::Sandbox, std::process::Stdio) -> cluster::Sandbox = <cluster::Sandbox>::stdout;
const _: fn(cluster::remote::Remote) -> Result<(), cluster::remote::RemoteError> = <cluster::remote::Remote>::stop;
const _: for<'s> fn(&'s cluster::Cluster) -> &'s cluster::Addresses = <cluster::Cluster>::addresses;
const _: for<'s> fn(&'s cluster::Cluster) -> Option<&'s cluster::network::Network> = <cluster::Cluster>::packet_network;
fn _557(a0: impl IntoIterator<Item = std::ffi::OsString>) -> cluster::NodeCommand { <cluster::NodeCommand>::own(a0) }
fn _558(a0: impl IntoIterator<Item = std::ffi::OsString>) -> cluster::Sandbox { <cluster::Sandbox>::new(a0) }
fn _559(it: String) -> impl From<cluster::remote::Host> { it }
fn _560(it: cluster::Addresses) -> impl Clone + Debug + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe { it }
fn _561(it: cluster::Backend) -> impl Clone + Copy + Debug + Default + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _562(it: cluster::CaptureSpec) -> impl Clone + Debug + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe { it }
fn _563(it: cluster::Cluster) -> impl Drop + Send + Sync + Unpin + faults::Boots + faults::Clocks + faults::Disks + faults::Limits + faults::Target + faults::Versions { it }
fn _564(it: cluster::ClusterError) -> impl Debug + Display + From<cluster::SystemCall> + Send + Sync + Unpin + std::error::Error { it }
fn _565(it: cluster::ClusterSpec) -> impl Send + Sync + Unpin { it }
fn _566(it: cluster::Entrance) -> impl Clone + Debug + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe { it }
fn _567(it: cluster::Mode) -> impl Clone + Copy + Debug + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + std::hash::Hash { it }
fn _568(it: cluster::NetworkSpec) -> impl Clone + Debug + Default + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe { it }
fn _569(it: cluster::NodeCommand) -> impl Clone + Debug + Display + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe { it }
fn _570(it: cluster::NodeExit) -> impl Clone + Debug + Display + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe { it }
fn _571(it: cluster::NodeSpec) -> impl Clone + Debug + Send + Sync + Unpin { it }
fn _572(it: cluster::Pipes) -> impl Debug + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe { it }
fn _573(it: cluster::Program) -> impl Debug + Drop + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe { it }
fn _574(it: cluster::ProgramSpec) -> impl Clone + Debug + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe { it }
fn _575(it: cluster::Readiness) -> impl Clone + Debug + Send + Sync + Unpin { it }
fn _576(it: cluster::Sandbox) -> impl Debug + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe { it }
fn _577(it: cluster::SandboxChild) -> impl Debug + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe { it }
fn _578(it: cluster::SystemCall) -> impl Clone + Debug + Display + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + std::error::Error { it }
fn _579(it: cluster::User) -> impl Clone + Copy + Debug + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe { it }
fn _580(it: cluster::VersionSpec) -> impl Clone + Debug + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe { it }
fn _581(it: cluster::doctor::Ability) -> impl Clone + Debug + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _582(it: cluster::network::Network) -> impl Debug + Send + Sync + Unpin + faults::Network { it }
fn _583(it: cluster::remote::Healed) -> impl Clone + Debug + Default + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _584(it: cluster::remote::Host) -> impl Clone + Debug + Display + Eq + PartialEq + RefUnwindSafe + Send + Sync + TryFrom<String, Error = cluster::remote::RemoteError> + Unpin + UnwindSafe + serde::Serialize + std::hash::Hash + std::str::FromStr<Err = cluster::remote::RemoteError> { it }
fn _585(it: cluster::remote::HostOptions) -> impl Clone + Debug + Default + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe { it }
fn _586(it: cluster::remote::NodePlace) -> impl Clone + Debug + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe { it }
fn _587(it: cluster::remote::Remote) -> impl Send + Sync + Unpin + faults::Clocks + faults::Disks + faults::Limits + faults::Network + faults::Target { it }
fn _588(it: cluster::remote::RemoteError) -> impl Clone + Debug + Display + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + std::error::Error { it }
fn _589(it: cluster::remote::RemoteNode) -> impl Send + Sync + Unpin { it }
fn _590(it: cluster::remote::RemoteNodes) -> impl Send + Sync + Unpin { it }
fn _591(it: cluster::remote::Shell) -> impl Clone + Debug + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe { it }
fn _592(it: cluster::remote::docker::EngineFacts) -> impl Debug + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe { it }
fn _593(it: cluster::sandbox::SandboxError) -> impl Debug + Display + From<cluster::SystemCall> + Send + Sync + Unpin + std::error::Error { it }
fn _594(it: cluster::switch::Decision) -> impl Clone + Copy + Debug + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe { it }
fn _595(it: cluster::switch::LinkCounts) -> impl Clone + Copy + Debug + Default + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe { it }
fn _596(it: cluster::switch::LinkRule) -> impl Clone + Debug + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe { it }
fn _597(it: cluster::switch::Switch) -> impl Debug + Drop + Send + Sync + Unpin { it }
fn _598(it: faults::TargetError) -> impl From<cluster::ClusterError> { it }
fn _599<'de>(it: cluster::Backend) -> impl serde::de::Deserialize<'de> { it }
fn _600<'de>(it: cluster::remote::Healed) -> impl serde::de::Deserialize<'de> { it }
fn _601<'de>(it: cluster::remote::Host) -> impl serde::de::Deserialize<'de> { it }
fn _602<'s>(a0: &'s cluster::Addresses) -> impl ExactSizeIterator<Item = (&'s faults::Name, std::net::Ipv4Addr)> { <cluster::Addresses>::nodes(a0) }
fn _603<N: AsRef<str>>() -> fn(cluster::Mode, &[N]) -> Result<cluster::Addresses, cluster::ClusterError> { <cluster::Addresses>::plan::<N> }
fn _604<N: AsRef<str>>() -> fn(cluster::Mode, [u8; 3], &[N]) -> Result<cluster::Addresses, cluster::ClusterError> { <cluster::Addresses>::plan_in::<N> }
fn _605<T: Send>(a0: &cluster::Entrance, a1: impl FnOnce() -> T + Send) -> Result<T, cluster::SystemCall> { <cluster::Entrance>::run::<T>(a0, a1) }
fn _606(it: &faults::Action) { use faults::Action as It; match it { It::Kill { 0: _0, .. } => typed!(_0: faults::Kill), It::Pause { 0: _0, .. } => typed!(_0: faults::Pause), It::Partition { 0: _0, .. } => typed!(_0: faults::Partition), It::Delay { 0: _0, .. } => typed!(_0: faults::Delay), It::Loss { 0: _0, .. } => typed!(_0: faults::Loss), It::Duplicate { 0: _0, .. } => typed!(_0: faults::Duplicate), It::Reorder { 0: _0, .. } => typed!(_0: faults::Reorder), It::Corrupt { 0: _0, .. } => typed!(_0: faults::Corrupt), It::RateLimit { 0: _0, .. } => typed!(_0: faults::RateLimit), It::RefuseConnections { 0: _0, .. } => typed!(_0: faults::RefuseConnections), It::ResetConnections { 0: _0, .. } => typed!(_0: faults::ResetConnections), It::ClockJump { 0: _0, .. } => typed!(_0: faults::ClockJump), It::ClockDrift { 0: _0, .. } => typed!(_0: faults::ClockDrift), It::ClockFreeze { 0: _0, .. } => typed!(_0: faults::ClockFreeze), It::ClockStrobe { 0: _0, .. } => typed!(_0: faults::ClockStrobe), It::Restart { 0: _0, .. } => typed!(_0: faults::Restart), It::CrashLoop { 0: _0, .. } => typed!(_0: faults::CrashLoop), It::KillAtStart { 0: _0, .. } => typed!(_0: faults::KillAtStart), It::Reboot { 0: _0, .. } => typed!(_0: faults::Reboot), It::CpuQuota { 0: _0, .. } => typed!(_0: faults::CpuQuota), It::SlowStart { 0: _0, .. } => typed!(_0: faults::SlowStart), It::MemoryLimit { 0: _0, .. } => typed!(_0: faults::MemoryLimit), It::FdLimit { 0: _0, .. } => typed!(_0: faults::FdLimit), It::PowerLoss { 0: _0, .. } => typed!(_0: faults::PowerLoss), It::CrashPoint { 0: _0, .. } => typed!(_0: faults::CrashPoint), It::TornWrite { 0: _0, .. } => typed!(_0: faults::TornWrite), It::BitFlip { 0: _0, .. } => typed!(_0: faults::BitFlip), It::IoError { 0: _0, .. } => typed!(_0: faults::IoError), It::DiskFull { 0: _0, .. } => typed!(_0: faults::DiskFull), It::SlowFsync { 0: _0, .. } => typed!(_0: faults::SlowFsync), It::LyingFsync { 0: _0, .. } => typed!(_0: faults::LyingFsync), It::MemberChange { 0: _0, .. } => typed!(_0: faults::MemberChange), It::Command { 0: _0, .. } => typed!(_0: faults::Command), It::Upgrade { 0: _0, .. } => typed!(_0: faults::Upgrade), It::Rollback { 0: _0, .. } => typed!(_0: faults::Rollback), _ => {} } }
fn _607(it: &faults::Action) { use faults::Action as It; let (It::Kill(_) | It::Pause(_) | It::Partition(_) | It::Delay(_) | It::Loss(_) | It::Duplicate(_) | It::Reorder(_) | It::Corrupt(_) | It::RateLimit(_) | It::RefuseConnections(_) | It::ResetConnections(_) | It::ClockJump(_) | It::ClockDrift(_) | It::ClockFreeze(_) | It::ClockStrobe(_) | It::Restart(_) | It::CrashLoop(_) | It::KillAtStart(_) | It::Reboot(_) | It::CpuQuota(_) | It::SlowStart(_) | It::MemoryLimit(_) | It::FdLimit(_) | It::PowerLoss(_) | It::CrashPoint(_) | It::TornWrite(_) | It::BitFlip(_) | It::IoError(_) | It::DiskFull(_) | It::SlowFsync(_) | It::LyingFsync(_) | It::MemberChange(_) | It::Command(_) | It::Upgrade(_) | It::Rollback(_)) = it; }
fn _608(it: &faults::BitFlip) { match it { faults::BitFlip { target, path, count, zero_bytes, last_bytes, positions, .. } => typed!(target: faults::Role, path: String, count: u64, zero_bytes: u64, last_bytes: u64, positions: u64) } }
fn _609(it: &faults::BitFlip) { let faults::BitFlip { target: _, path: _, count: _, zero_bytes: _, last_bytes: _, positions: _ } = it; }
fn _610(_: &dyn faults::Boots) {  }
fn _611<Me: faults::Boots>() -> fn(&Me, &str, u64) -> Result<histories::Value, faults::TargetError> { <Me as faults::Boots>::start_booted }
fn _612() { struct Mine<Me>(Me); impl<Me> faults::Boots for Mine<Me> { fn start_booted(self: &Self, _: &str, _: u64) -> Result<histories::Value, faults::TargetError> { panic!() } } }
const _: &str = faults::CLIENTS;
numbered!(faults::Checksums: Wrong = 0, Repaired = 1);
fn _615(it: &faults::Checksums) { use faults::Checksums as It; let (It::Wrong | It::Repaired) = it; }
numbered!(faults::Clock: Realtime = 0, Monotonic = 1);
fn _617(it: &faults::Clock) { use faults::Clock as It; let (It::Realtime | It::Monotonic) = it; }
fn _618(it: &faults::ClockDrift) { match it { faults::ClockDrift { target, rate_ppm, clock, .. } => typed!(target: faults::Role, rate_ppm: i64, clock: faults::Clock) } }
fn _619(it: &faults::ClockDrift) { let faults::ClockDrift { target: _, rate_ppm: _, clock: _ } = it; }
fn _620(it: &faults::ClockFreeze) { match it { faults::ClockFreeze { target, clock, .. } => typed!(target: faults::Role, clock: faults::Clock) } }
fn _621(it: &faults::ClockFreeze) { let faults::ClockFreeze { target: _, clock: _ } = it; }
fn _622(it: &faults::ClockJump) { match it { faults::ClockJump { target, offset_ms, clock, .. } => typed!(target: faults::Role, offset_ms: i64, clock: faults::Clock) } }
fn _623(it: &faults::ClockJump) { let faults::ClockJump { target: _, offset_ms: _, clock: _ } = it; }
fn _624(it: &faults::ClockStrobe) { match it { faults::ClockStrobe { target, offset_ms, period_ms, clock, .. } => typed!(target: faults::Role, offset_ms: i64, period_ms: u64, clock: faults::Clock) } }
fn _625(it: &faults::ClockStrobe) { let faults::ClockStrobe { target: _, offset_ms: _, period_ms: _, clock: _ } = it; }
fn _626(_: &dyn faults::Clocks) {  }
fn _627<Me: faults::Clocks>() -> fn(&Me, &str, faults::Clock, &[(u64, faults::Distortion)]) -> Result<histories::Value, faults::TargetError> { <Me as faults::Clocks>::set_distortions }
fn _628() { struct Mine<Me>(Me); impl<Me> faults::Clocks for Mine<Me> { fn set_distortions(self: &Self, _: &str, _: faults::Clock, _: &[(u64, faults::Distortion)]) -> Result<histories::Value, faults::TargetError> { panic!() } } }
fn _629(it: &faults::Command) { match it { faults::Command { target, name, .. } => typed!(target: faults::Role, name: String) } }
fn _630(it: &faults::Command) { let faults::Command { target: _, name: _ } = it; }
fn _631(_: &dyn faults::Commands) {  }
fn _632<Me: faults::Commands>() -> fn(&Me) -> Vec<String> { <Me as faults::Commands>::names }
fn _633<Me: faults::Commands>() -> fn(&Me, &str, &str) -> Result<histories::Value, faults::TargetError> { <Me as faults::Commands>::run }
fn _634() { struct Mine<Me>(Me); impl<Me> faults::Commands for Mine<Me> { fn names(self: &Self) -> Vec<String> { panic!() } fn run(self: &Self, _: &str, _: &str) -> Result<histories::Value, faults::TargetError> { panic!() } } }
fn _635(it: &faults::Condition) { use faults::Condition as It; match it { It::Leaders { 0: _0, .. } => typed!(_0: u64), It::Leads { 0: _0, .. } => typed!(_0: faults::Name), It::Leading { 0: _0, .. } => typed!(_0: u64), It::Writes { 0: _0, .. } => typed!(_0: u64), It::Reads { 0: _0, .. } => typed!(_0: u64), It::Operations { 0: _0, .. } => typed!(_0: u64), It::Injected { 0: _0, .. } => typed!(_0: u64), It::Healed { 0: _0, .. } => typed!(_0: u64), It::Began { 0: _0, .. } => typed!(_0: u64), It::Ended { 0: _0, .. } => typed!(_0: u64), It::AllFollow => {}, It::Time { 0: _0, .. } => typed!(_0: u64), It::Within { 0: _0, 1: _1, .. } => typed!(_0: Box<faults::Condition>, _1: u64), _ => {} } }
fn _636(it: &faults::Condition) { use faults::Condition as It; let (It::Leaders(_) | It::Leads(_) | It::Leading(_) | It::Writes(_) | It::Reads(_) | It::Operations(_) | It::Injected(_) | It::Healed(_) | It::Began(_) | It::Ended(_) | It::AllFollow | It::Time(_) | It::Within(_, _)) = it; }
fn _637(it: &faults::Corrupt) { match it { faults::Corrupt { target, peers, direction, links, ports, permille, checksums, .. } => typed!(target: faults::Role, peers: faults::Peers, direction: faults::Direction, links: Vec<(faults::Name, faults::Name)>, ports: Vec<u16>, permille: u32, checksums: faults::Checksums) } }
fn _638(it: &faults::Corrupt) { let faults::Corrupt { target: _, peers: _, direction: _, links: _, ports: _, permille: _, checksums: _ } = it; }
fn _639(it: &faults::CpuQuota) { match it { faults::CpuQuota { target, percent, .. } => typed!(target: faults::Role, percent: u64) } }
fn _640(it: &faults::CpuQuota) { let faults::CpuQuota { target: _, percent: _ } = it; }
fn _641(it: &faults::Crash) { use faults::Crash as It; match it { It::Kill => {}, It::PowerLoss => {}, It::TornWrite { keep_permille, boundary_bytes, .. } => typed!(keep_permille: u64, boundary_bytes: u64), _ => {} } }
fn _642(it: &faults::Crash) { use faults::Crash as It; let (It::Kill | It::PowerLoss | It::TornWrite { keep_permille: _, boundary_bytes: _ }) = it; }
numbered!(faults::CrashKind: Kill = 0, PowerLoss = 1);
fn _644(it: &faults::CrashKind) { use faults::CrashKind as It; let (It::Kill | It::PowerLoss) = it; }
fn _645(it: &faults::CrashLoop) { match it { faults::CrashLoop { target, up_ms, down_ms, .. } => typed!(target: faults::Role, up_ms: u64, down_ms: u64) } }
fn _646(it: &faults::CrashLoop) { let faults::CrashLoop { target: _, up_ms: _, down_ms: _ } = it; }
fn _647(it: &faults::CrashPoint) { match it { faults::CrashPoint { target, operation, path, nth, moment, crash, .. } => typed!(target: faults::Role, operation: faults::DiskOperation, path: String, nth: u64, moment: faults::Moment, crash: faults::CrashKind) } }
fn _648(it: &faults::CrashPoint) { let faults::CrashPoint { target: _, operation: _, path: _, nth: _, moment: _, crash: _ } = it; }
fn _649(it: &faults::Damage) { use faults::Damage as It; match it { It::Bit { 0: _0, .. } => typed!(_0: u8), It::Zeros { 0: _0, .. } => typed!(_0: u64), _ => {} } }
fn _650(it: &faults::Damage) { use faults::Damage as It; let (It::Bit(_) | It::Zeros(_)) = it; }
fn _651(it: &faults::Delay) { match it { faults::Delay { target, peers, direction, links, ports, mean_ms, jitter_ms, distribution, correlation_permille, keep_order, .. } => typed!(target: faults::Role, peers: faults::Peers, direction: faults::Direction, links: Vec<(faults::Name, faults::Name)>, ports: Vec<u16>, mean_ms: u64, jitter_ms: u64, distribution: faults::Distribution, correlation_permille: u32, keep_order: bool) } }
fn _652(it: &faults::Delay) { let faults::Delay { target: _, peers: _, direction: _, links: _, ports: _, mean_ms: _, jitter_ms: _, distribution: _, correlation_permille: _, keep_order: _ } = it; }
fn _653(it: &faults::Delays) { match it { faults::Delays { mean_us, jitter_us, distribution, correlation_permille, keep_order, .. } => typed!(mean_us: u64, jitter_us: u64, distribution: faults::Distribution, correlation_permille: u32, keep_order: bool) } }
fn _654(it: &faults::Delays) { let faults::Delays { mean_us: _, jitter_us: _, distribution: _, correlation_permille: _, keep_order: _ } = it; }
numbered!(faults::Direction: Both = 0, In = 1, Out = 2);
fn _656(it: &faults::Direction) { use faults::Direction as It; let (It::Both | It::In | It::Out) = it; }
fn _657(it: &faults::DiskFull) { match it { faults::DiskFull { target, .. } => typed!(target: faults::Role) } }
fn _658(it: &faults::DiskFull) { let faults::DiskFull { target: _ } = it; }
numbered!(faults::DiskOperation: Read = 0, Write = 1, Fsync = 2, Rename = 3);
fn _660(it: &faults::DiskOperation) { use faults::DiskOperation as It; let (It::Read | It::Write | It::Fsync | It::Rename) = it; }
fn _661(it: &faults::DiskRule) { use faults::DiskRule as It; match it { It::Crash { operation, path, nth, after, crash, .. } => typed!(operation: faults::DiskOperation, path: String, nth: u64, after: bool, crash: faults::Crash), It::Fail { operation, path, once, .. } => typed!(operation: faults::DiskOperation, path: String, once: bool), It::Full => {}, It::SlowFsync { path, delay_ms, .. } => typed!(path: String, delay_ms: u64), It::LyingFsync { path, .. } => typed!(path: String), _ => {} } }
fn _662(it: &faults::DiskRule) { use faults::DiskRule as It; let (It::Crash { operation: _, path: _, nth: _, after: _, crash: _ } | It::Fail { operation: _, path: _, once: _ } | It::Full | It::SlowFsync { path: _, delay_ms: _ } | It::LyingFsync { path: _ }) = it; }
fn _663(_: &dyn faults::Disks) {  }
fn _664<Me: faults::Disks>() -> fn(&Me, &str) -> Result<(), faults::TargetError> { <Me as faults::Disks>::arm_power_loss }
fn _665<Me: faults::Disks>() -> fn(&Me, &str, u64) -> Result<histories::Value, faults::TargetError> { <Me as faults::Disks>::lose_power }
fn _666<Me: faults::Disks>() -> fn(&Me, &str, u64, &faults::DiskRule) -> Result<histories::Value, faults::TargetError> { <Me as faults::Disks>::impose }
fn _667<Me: faults::Disks>() -> fn(&Me, &str, u64) -> Result<histories::Value, faults::TargetError> { <Me as faults::Disks>::lift }
fn _668<Me: faults::Disks>() -> fn(&Me, &str, &str, &[faults::Spot]) -> Result<histories::Value, faults::TargetError> { <Me as faults::Disks>::damage }
fn _669() { struct Mine<Me>(Me); impl<Me> faults::Disks for Mine<Me> { fn arm_power_loss(self: &Self, _: &str) -> Result<(), faults::TargetError> { panic!() } fn lose_power(self: &Self, _: &str, _: u64) -> Result<histories::Value, faults::TargetError> { panic!() } fn impose(self: &Self, _: &str, _: u64, _: &faults::DiskRule) -> Result<histories::Value, faults::TargetError> { panic!() } fn lift(self: &Self, _: &str, _: u64) -> Result<histories::Value, faults::TargetError> { panic!() } fn damage(self: &Self, _: &str, _: &str, _: &[faults::Spot]) -> Result<histories::Value, faults::TargetError> { panic!() } } }
fn _670(it: &faults::Distortion) { use faults::Distortion as It; match it { It::Offset { ms, .. } => typed!(ms: i64), It::Drift { ppm, .. } => typed!(ppm: i64), It::Freeze => {}, It::Strobe { offset_ms, period_us, .. } => typed!(offset_ms: i64, period_us: u64), _ => {} } }
fn _671(it: &faults::Distortion) { use faults::Distortion as It; let (It::Offset { ms: _ } | It::Drift { ppm: _ } | It::Freeze | It::Strobe { offset_ms: _, period_us: _ }) = it; }
numbered!(faults::Distribution: Uniform = 0, Normal = 1, Pareto = 2);
fn _673(it: &faults::Distribution) { use faults::Distribution as It; let (It::Uniform | It::Normal | It::Pareto) = it; }
fn _674<'a>(it: &faults::Draw<'a>) { match it { faults::Draw { seed, kinds, nodes, duration_ms, rhythm, .. } => typed!(seed: u64, kinds: &'a BTreeMap<faults::Kind, u32>, nodes: &'a [faults::Name], duration_ms: u64, rhythm: faults::Rhythm) } }
fn _675<'a>(it: &faults::Draw<'a>) { let faults::Draw { seed: _, kinds: _, nodes: _, duration_ms: _, rhythm: _ } = it; }
fn _676(it: &faults::DrawError) { use faults::DrawError as It; match it { It::Impossible { kind, nodes, .. } => typed!(kind: faults::Kind, nodes: usize), It::TooMany { duration_ms, .. } => typed!(duration_ms: u64), _ => {} } }
fn _677(it: &faults::DrawError) { use faults::DrawError as It; let (It::Impossible { kind: _, nodes: _ } | It::TooMany { duration_ms: _ }) = it; }
fn _678(it: &faults::Duplicate) { match it { faults::Duplicate { target, peers, direction, links, ports, permille, apart_ms, .. } => typed!(target: faults::Role, peers: faults::Peers, direction: faults::Direction, links: Vec<(faults::Name, faults::Name)>, ports: Vec<u16>, permille: u32, apart_ms: u64) } }
fn _679(it: &faults::Duplicate) { let faults::Duplicate { target: _, peers: _, direction: _, links: _, ports: _, permille: _, apart_ms: _ } = it; }
fn _680(it: &faults::FdLimit) { match it { faults::FdLimit { target, spare, .. } => typed!(target: faults::Role, spare: u64) } }
fn _681(it: &faults::FdLimit) { let faults::FdLimit { target: _, spare: _ } = it; }
fn _682(it: &faults::IoError) { match it { faults::IoError { target, operation, path, once, .. } => typed!(target: faults::Role, operation: faults::DiskOperation, path: String, once: bool) } }
fn _683(it: &faults::IoError) { let faults::IoError { target: _, operation: _, path: _, once: _ } = it; }
fn _684(it: &faults::Kill) { match it { faults::Kill { target, .. } => typed!(target: faults::Role) } }
fn _685(it: &faults::Kill) { let faults::Kill { target: _ } = it; }
fn _686(it: &faults::KillAtStart) { match it { faults::KillAtStart { target, after_ms, .. } => typed!(target: faults::Role, after_ms: u64) } }
fn _687(it: &faults::KillAtStart) { let faults::KillAtStart { target: _, after_ms: _ } = it; }
numbered!(faults::Kind: Kill = 0, Pause = 1, Partition = 2, Delay = 3, Loss = 4, Duplicate = 5, Reorder = 6, Corrupt = 7, RateLimit = 8, RefuseConnections = 9, ResetConnections = 10, ClockJump = 11, ClockDrift = 12, ClockFreeze = 13, ClockStrobe = 14, Restart = 15, CrashLoop = 16, KillAtStart = 17, Reboot = 18, CpuQuota = 19, SlowStart = 20, MemoryLimit = 21, FdLimit = 22, PowerLoss = 23, CrashPoint = 24, TornWrite = 25, BitFlip = 26, IoError = 27, DiskFull = 28, SlowFsync = 29, LyingFsync = 30, MemberChange = 31, Command = 32, Upgrade = 33, Rollback = 34);
fn _689(it: &faults::Kind) { use faults::Kind as It; let (It::Kill | It::Pause | It::Partition | It::Delay | It::Loss | It::Duplicate | It::Reorder | It::Corrupt | It::RateLimit | It::RefuseConnections | It::ResetConnections | It::ClockJump | It::ClockDrift | It::ClockFreeze | It::ClockStrobe | It::Restart | It::CrashLoop | It::KillAtStart | It::Reboot | It::CpuQuota | It::SlowStart | It::MemoryLimit | It::FdLimit | It::PowerLoss | It::CrashPoint | It::TornWrite | It::BitFlip | It::IoError | It::DiskFull | It::SlowFsync | It::LyingFsync | It::MemberChange | It::Command | It::Upgrade | It::Rollback) = it; }
fn _690(it: &faults::LedgerError) { use faults::LedgerError as It; match it { It::Write { 0: _0, .. } => typed!(_0: String), It::Read { line, why, .. } => typed!(line: usize, why: String), _ => {} } }
fn _691(it: &faults::LedgerError) { use faults::LedgerError as It; let (It::Write(_) | It::Read { line: _, why: _ }) = it; }
fn _692(it: &faults::LimitShown) { match it { faults::LimitShown { evidence, was_reached, is_reached, .. } => typed!(evidence: histories::Value, was_reached: bool, is_reached: bool) } }
fn _693(it: &faults::LimitShown) { let faults::LimitShown { evidence: _, was_reached: _, is_reached: _ } = it; }
fn _694(_: &dyn faults::Limits) {  }
fn _695<Me: faults::Limits>() -> fn(&Me, &str, faults::Resource, Option<u64>) -> Result<faults::LimitShown, faults::TargetError> { <Me as faults::Limits>::limit }
fn _696() { struct Mine<Me>(Me); impl<Me> faults::Limits for Mine<Me> { fn limit(self: &Self, _: &str, _: faults::Resource, _: Option<u64>) -> Result<faults::LimitShown, faults::TargetError> { panic!() } } }
fn _697(it: &faults::Link) { match it { faults::Link { from, to, .. } => typed!(from: faults::Name, to: faults::Name) } }
fn _698(it: &faults::Link) { let faults::Link { from: _, to: _ } = it; }
fn _699(it: &faults::Loss) { match it { faults::Loss { target, peers, direction, links, ports, permille, correlation_permille, .. } => typed!(target: faults::Role, peers: faults::Peers, direction: faults::Direction, links: Vec<(faults::Name, faults::Name)>, ports: Vec<u16>, permille: u32, correlation_permille: u32) } }
fn _700(it: &faults::Loss) { let faults::Loss { target: _, peers: _, direction: _, links: _, ports: _, permille: _, correlation_permille: _ } = it; }
fn _701(it: &faults::LyingFsync) { match it { faults::LyingFsync { target, path, .. } => typed!(target: faults::Role, path: String) } }
fn _702(it: &faults::LyingFsync) { let faults::LyingFsync { target: _, path: _ } = it; }
fn _703(it: &faults::MemberChange) { match it { faults::MemberChange { target, learner, wait_ms, .. } => typed!(target: faults::Role, learner: bool, wait_ms: u64) } }
fn _704(it: &faults::MemberChange) { let faults::MemberChange { target: _, learner: _, wait_ms: _ } = it; }
fn _705(_: &dyn faults::Membership) {  }
fn _706<Me: faults::Membership>() -> fn(&Me, &str, faults::Part, Option<&str>, u64) -> Result<histories::Value, faults::TargetError> { <Me as faults::Membership>::change }
fn _707() { struct Mine<Me>(Me); impl<Me> faults::Membership for Mine<Me> { fn change(self: &Self, _: &str, _: faults::Part, _: Option<&str>, _: u64) -> Result<histories::Value, faults::TargetError> { panic!() } } }
fn _708(it: &faults::MemoryLimit) { match it { faults::MemoryLimit { target, headroom_kib, .. } => typed!(target: faults::Role, headroom_kib: u64) } }
fn _709(it: &faults::MemoryLimit) { let faults::MemoryLimit { target: _, headroom_kib: _ } = it; }
numbered!(faults::Moment: Before = 0, After = 1);
fn _711(it: &faults::Moment) { use faults::Moment as It; let (It::Before | It::After) = it; }
fn _712(it: faults::Name) -> Arc<str> { it }
fn _713(_: &dyn faults::Network) {  }
fn _714<Me: faults::Network>() -> fn(&Me, faults::NetworkAbility) -> Result<(), faults::Unavailable> { <Me as faults::Network>::can }
fn _715<Me: faults::Network>() -> fn(&Me, faults::Treatment) -> Result<(), faults::Unavailable> { <Me as faults::Network>::can_treat }
fn _716<Me: faults::Network>() -> fn(&Me, &[faults::Rule]) -> Result<(), faults::TargetError> { <Me as faults::Network>::set_rules }
fn _717<Me: faults::Network>() -> fn(&Me, u64) -> faults::RuleCounts { <Me as faults::Network>::counts }
fn _718<Me: faults::Network>() -> fn(&Me, &str, &[faults::Name], &[u16]) -> Result<histories::Value, faults::TargetError> { <Me as faults::Network>::reset_connections }
fn _719() { struct Mine<Me>(Me); impl<Me> faults::Network for Mine<Me> { fn can(self: &Self, _: faults::NetworkAbility) -> Result<(), faults::Unavailable> { panic!() } fn set_rules(self: &Self, _: &[faults::Rule]) -> Result<(), faults::TargetError> { panic!() } fn counts(self: &Self, _: u64) -> faults::RuleCounts { panic!() } fn reset_connections(self: &Self, _: &str, _: &[faults::Name], _: &[u16]) -> Result<histories::Value, faults::TargetError> { panic!() } } }
numbered!(faults::NetworkAbility: Cut = 0, TreatPackets = 1, ResetConnections = 2);
fn _721(it: &faults::NetworkAbility) { use faults::NetworkAbility as It; let (It::Cut | It::TreatPackets | It::ResetConnections) = it; }
fn _722<'a>(it: &faults::Next<'a>) { use faults::Next as It; match it { It::Inject { 0: _0, .. } => typed!(_0: &'a faults::Planned), It::Heal { 0: _0, .. } => typed!(_0: &'a faults::Planned), It::Beat { 0: _0, .. } => typed!(_0: &'a faults::Planned), It::At { 0: _0, .. } => typed!(_0: u64), It::Look => {}, It::Over => {}, _ => {} } }
fn _723<'a>(it: &faults::Next<'a>) { use faults::Next as It; let (It::Inject(_) | It::Heal(_) | It::Beat(_) | It::At(_) | It::Look | It::Over) = it; }
fn _724(it: &faults::Observed) { match it { faults::Observed { leaders, leader, leading, ok_writes, ok_reads, injected, healed, .. } => typed!(leaders: u64, leader: Option<faults::Name>, leading: u64, ok_writes: u64, ok_reads: u64, injected: BTreeSet<u64>, healed: BTreeSet<u64>) } }
fn _725(it: &faults::Observed) { let faults::Observed { leaders: _, leader: _, leading: _, ok_writes: _, ok_reads: _, injected: _, healed: _ } = it; }
numbered!(faults::Part: Voter = 0, Learner = 1, Outside = 2);
fn _727(it: &faults::Part) { use faults::Part as It; let (It::Voter | It::Learner | It::Outside) = it; }
fn _728(it: &faults::Partition) { match it { faults::Partition { shape, direction, peers, ports, flap_period_ms, .. } => typed!(shape: faults::Shape, direction: faults::Direction, peers: faults::Peers, ports: Vec<u16>, flap_period_ms: u64) } }
fn _729(it: &faults::Partition) { let faults::Partition { shape: _, direction: _, peers: _, ports: _, flap_period_ms: _ } = it; }
fn _730(it: &faults::Pause) { match it { faults::Pause { target, .. } => typed!(target: faults::Role) } }
fn _731(it: &faults::Pause) { let faults::Pause { target: _ } = it; }
numbered!(faults::Peers: Nodes = 0, Clients = 1, All = 2);
fn _733(it: &faults::Peers) { use faults::Peers as It; let (It::Nodes | It::Clients | It::All) = it; }
fn _734(it: &faults::Planned) { match it { faults::Planned { id, at_ms, after, delay_ms, for_ms, until, action, order, .. } => typed!(id: u64, at_ms: u64, after: Vec<faults::Condition>, delay_ms: u64, for_ms: u64, until: Vec<faults::Condition>, action: faults::Action, order: Vec<faults::Name>) } }
fn _735(it: &faults::Planned) { let faults::Planned { id: _, at_ms: _, after: _, delay_ms: _, for_ms: _, until: _, action: _, order: _ } = it; }
fn _736(it: &faults::PowerLoss) { match it { faults::PowerLoss { target, wait_ms, .. } => typed!(target: faults::Role, wait_ms: u64) } }
fn _737(it: &faults::PowerLoss) { let faults::PowerLoss { target: _, wait_ms: _ } = it; }
fn _738(it: &faults::Problem) { match it { faults::Problem { entry, field, why, .. } => typed!(entry: usize, field: &'static str, why: String) } }
fn _739(it: &faults::Problem) { let faults::Problem { entry: _, field: _, why: _ } = it; }
numbered!(faults::Profile: Gentle = 0, Default = 1, Hostile = 2, Disk = 3, Clock = 4, Explore = 5);
fn _741(it: &faults::Profile) { use faults::Profile as It; let (It::Gentle | It::Default | It::Hostile | It::Disk | It::Clock | It::Explore) = it; }
fn _742(it: &faults::RateLimit) { match it { faults::RateLimit { target, peers, direction, links, ports, kbit_per_s, queue_ms, .. } => typed!(target: faults::Role, peers: faults::Peers, direction: faults::Direction, links: Vec<(faults::Name, faults::Name)>, ports: Vec<u16>, kbit_per_s: u64, queue_ms: u64) } }
fn _743(it: &faults::RateLimit) { let faults::RateLimit { target: _, peers: _, direction: _, links: _, ports: _, kbit_per_s: _, queue_ms: _ } = it; }
fn _744(it: &faults::Reboot) { match it { faults::Reboot { target, uptime_ms, .. } => typed!(target: faults::Role, uptime_ms: u64) } }
fn _745(it: &faults::Reboot) { let faults::Reboot { target: _, uptime_ms: _ } = it; }
fn _746(it: &faults::RefuseConnections) { match it { faults::RefuseConnections { target, peers, direction, links, ports, permille, reset, .. } => typed!(target: faults::Role, peers: faults::Peers, direction: faults::Direction, links: Vec<(faults::Name, faults::Name)>, ports: Vec<u16>, permille: u32, reset: bool) } }
fn _747(it: &faults::RefuseConnections) { let faults::RefuseConnections { target: _, peers: _, direction: _, links: _, ports: _, permille: _, reset: _ } = it; }
fn _748(it: &faults::Reorder) { match it { faults::Reorder { target, peers, direction, links, ports, permille, hold_ms, .. } => typed!(target: faults::Role, peers: faults::Peers, direction: faults::Direction, links: Vec<(faults::Name, faults::Name)>, ports: Vec<u16>, permille: u32, hold_ms: u64) } }
fn _749(it: &faults::Reorder) { let faults::Reorder { target: _, peers: _, direction: _, links: _, ports: _, permille: _, hold_ms: _ } = it; }
fn _750(it: &faults::ResetConnections) { match it { faults::ResetConnections { target, peers, ports, .. } => typed!(target: faults::Role, peers: faults::Peers, ports: Vec<u16>) } }
fn _751(it: &faults::ResetConnections) { let faults::ResetConnections { target: _, peers: _, ports: _ } = it; }
numbered!(faults::Resource: CpuPercent = 0, SpareMemoryKib = 1, SpareFiles = 2);
fn _753(it: &faults::Resource) { use faults::Resource as It; let (It::CpuPercent | It::SpareMemoryKib | It::SpareFiles) = it; }
fn _754(it: &faults::Restart) { match it { faults::Restart { target, grace_ms, .. } => typed!(target: faults::Role, grace_ms: u64) } }
fn _755(it: &faults::Restart) { let faults::Restart { target: _, grace_ms: _ } = it; }
fn _756(it: &faults::Rhythm) { match it { faults::Rhythm { mean_interval_ms, mean_duration_ms, overlap_max, quiet_start_ms, quiet_end_ms, .. } => typed!(mean_interval_ms: u64, mean_duration_ms: u64, overlap_max: u32, quiet_start_ms: u64, quiet_end_ms: u64) } }
fn _757(it: &faults::Rhythm) { let faults::Rhythm { mean_interval_ms: _, mean_duration_ms: _, overlap_max: _, quiet_start_ms: _, quiet_end_ms: _ } = it; }
numbered!(faults::Role: Leader = 0, Follower = 1, Followers = 2, Minority = 3, Majority = 4, One = 5, All = 6);
fn _759(it: &faults::Role) { use faults::Role as It; let (It::Leader | It::Follower | It::Followers | It::Minority | It::Majority | It::One | It::All) = it; }
fn _760(it: &faults::Rollback) { match it { faults::Rollback { target, grace_ms, .. } => typed!(target: faults::Role, grace_ms: u64) } }
fn _761(it: &faults::Rollback) { let faults::Rollback { target: _, grace_ms: _ } = it; }
fn _762(it: &faults::Rule) { match it { faults::Rule { fault, links, ports, treatment, .. } => typed!(fault: u64, links: Vec<faults::Link>, ports: Vec<u16>, treatment: faults::Treatment) } }
fn _763(it: &faults::Rule) { let faults::Rule { fault: _, links: _, ports: _, treatment: _ } = it; }
fn _764(it: &faults::RuleCounts) { match it { faults::RuleCounts { packets, affected, overflowed, overtaken, held_us, .. } => typed!(packets: u64, affected: u64, overflowed: u64, overtaken: u64, held_us: u64) } }
fn _765(it: &faults::RuleCounts) { let faults::RuleCounts { packets: _, affected: _, overflowed: _, overtaken: _, held_us: _ } = it; }
numbered!(faults::Scenario: SingleFaults = 0, Failover = 1, FailoverOnBadLinks = 2, SplitVote = 3, RestartInElection = 4, RestartAll = 5, DeposedLeader = 6, LongerLog = 7, LaggingFollower = 8, Figure8 = 9, PausedLeader = 10, UnheardLeader = 11, LateAnswers = 12, SlowClock = 13, LostReplies = 14, SlowDisks = 15, FailedSync = 16, TornLog = 17, DamagedLog = 18, LostVote = 19, OverlappingChanges = 20, RivalChanges = 21);
fn _767(it: &faults::Scenario) { use faults::Scenario as It; let (It::SingleFaults | It::Failover | It::FailoverOnBadLinks | It::SplitVote | It::RestartInElection | It::RestartAll | It::DeposedLeader | It::LongerLog | It::LaggingFollower | It::Figure8 | It::PausedLeader | It::UnheardLeader | It::LateAnswers | It::SlowClock | It::LostReplies | It::SlowDisks | It::FailedSync | It::TornLog | It::DamagedLog | It::LostVote | It::OverlappingChanges | It::RivalChanges) = it; }
fn _768(it: &faults::Scene) { match it { faults::Scene { scenario, first_fault, .. } => typed!(scenario: faults::Scenario, first_fault: u64) } }
fn _769(it: &faults::Scene) { let faults::Scene { scenario: _, first_fault: _ } = it; }
fn _770(it: &faults::Schedule) { match it { faults::Schedule { faults, .. } => typed!(faults: Vec<faults::Planned>) } }
fn _771(it: &faults::Schedule) { let faults::Schedule { faults: _ } = it; }
fn _772(it: &faults::ScheduleError) { match it { faults::ScheduleError { problems, .. } => typed!(problems: Vec<faults::Problem>) } }
fn _773(it: &faults::ScheduleError) { let faults::ScheduleError { problems: _ } = it; }
numbered!(faults::Shape: One = 0, Halves = 1, MinorityThird = 2, MajorityMinority = 3, LeaderAlone = 4, Bridge = 5, MajoritiesRing = 6, Star = 7);
fn _775(it: &faults::Shape) { use faults::Shape as It; let (It::One | It::Halves | It::MinorityThird | It::MajorityMinority | It::LeaderAlone | It::Bridge | It::MajoritiesRing | It::Star) = it; }
fn _776(it: &faults::SlowFsync) { match it { faults::SlowFsync { target, path, added_ms, .. } => typed!(target: faults::Role, path: String, added_ms: u64) } }
fn _777(it: &faults::SlowFsync) { let faults::SlowFsync { target: _, path: _, added_ms: _ } = it; }
fn _778(it: &faults::SlowStart) { match it { faults::SlowStart { target, percent, .. } => typed!(target: faults::Role, percent: u64) } }
fn _779(it: &faults::SlowStart) { let faults::SlowStart { target: _, percent: _ } = it; }
fn _780(it: &faults::Spot) { match it { faults::Spot { file_ppm, last_bytes, offset_ppm, damage, .. } => typed!(file_ppm: u64, last_bytes: u64, offset_ppm: u64, damage: faults::Damage) } }
fn _781(it: &faults::Spot) { let faults::Spot { file_ppm: _, last_bytes: _, offset_ppm: _, damage: _ } = it; }
fn _782<'a>(it: &faults::Staging<'a>) { match it { faults::Staging { scenarios, timing, every_kind, .. } => typed!(scenarios: &'a BTreeSet<faults::Scenario>, timing: faults::Timing, every_kind: bool) } }
fn _783<'a>(it: &faults::Staging<'a>) { let faults::Staging { scenarios: _, timing: _, every_kind: _ } = it; }
fn _784<Me: faults::Target>(it: Me) -> impl Send + Sync { it }
fn _785(_: &dyn faults::Target) {  }
fn _786<Me: faults::Target>() -> fn(&Me) -> Vec<faults::Name> { <Me as faults::Target>::nodes }
fn _787<Me: faults::Target>() -> fn(&Me, &str) -> Result<histories::Value, faults::TargetError> { <Me as faults::Target>::kill }
fn _788<Me: faults::Target>() -> fn(&Me, &str, u64) -> Result<histories::Value, faults::TargetError> { <Me as faults::Target>::terminate }
fn _789<Me: faults::Target>() -> fn(&Me, &str) -> Result<histories::Value, faults::TargetError> { <Me as faults::Target>::start }
fn _790<Me: faults::Target>() -> fn(&Me, &str) -> Result<histories::Value, faults::TargetError> { <Me as faults::Target>::pause }
fn _791<Me: faults::Target>() -> fn(&Me, &str) -> Result<histories::Value, faults::TargetError> { <Me as faults::Target>::resume }
fn _792<Me: faults::Target>() -> for<'s> fn(&'s Me) -> Result<&'s dyn faults::Network, faults::Unavailable> { <Me as faults::Target>::network }
fn _793<Me: faults::Target>() -> for<'s> fn(&'s Me) -> Result<&'s dyn faults::Clocks, faults::Unavailable> { <Me as faults::Target>::clocks }
fn _794<Me: faults::Target>() -> for<'s> fn(&'s Me) -> Result<&'s dyn faults::Disks, faults::Unavailable> { <Me as faults::Target>::disks }
fn _795<Me: faults::Target>() -> for<'s> fn(&'s Me) -> Result<&'s dyn faults::Membership, faults::Unavailable> { <Me as faults::Target>::membership }
fn _796<Me: faults::Target>() -> for<'s> fn(&'s Me) -> Result<&'s dyn faults::Boots, faults::Unavailable> { <Me as faults::Target>::boots }
fn _797<Me: faults::Target>() -> for<'s> fn(&'s Me) -> Result<&'s dyn faults::Commands, faults::Unavailable> { <Me as faults::Target>::commands }
fn _798<Me: faults::Target>() -> for<'s> fn(&'s Me) -> Result<&'s dyn faults::Versions, faults::Unavailable> { <Me as faults::Target>::versions }
fn _799<Me: faults::Target>() -> for<'s> fn(&'s Me) -> Result<&'s dyn faults::Limits, faults::Unavailable> { <Me as faults::Target>::limits }
fn _800() { struct Mine<Me>(Me); impl<Me> faults::Target for Mine<Me> where Self: Send + Sync { fn nodes(self: &Self) -> Vec<faults::Name> { panic!() } fn kill(self: &Self, _: &str) -> Result<histories::Value, faults::TargetError> { panic!() } fn terminate(self: &Self, _: &str, _: u64) -> Result<histories::Value, faults::TargetError> { panic!() } fn start(self: &Self, _: &str) -> Result<histories::Value, faults::TargetError> { panic!() } fn pause(self: &Self, _: &str) -> Result<histories::Value, faults::TargetError> { panic!() } fn resume(self: &Self, _: &str) -> Result<histories::Value, faults::TargetError> { panic!() } fn network<'s>(self: &'s Self) -> Result<&'s dyn faults::Network, faults::Unavailable> { panic!() } fn clocks<'s>(self: &'s Self) -> Result<&'s dyn faults::Clocks, faults::Unavailable> { panic!() } fn disks<'s>(self: &'s Self) -> Result<&'s dyn faults::Disks, faults::Unavailable> { panic!() } fn membership<'s>(self: &'s Self) -> Result<&'s dyn faults::Membership, faults::Unavailable> { panic!() } fn boots<'s>(self: &'s Self) -> Result<&'s dyn faults::Boots, faults::Unavailable> { panic!() } fn limits<'s>(self: &'s Self) -> Result<&'s dyn faults::Limits, faults::Unavailable> { panic!() } } }
fn _801(it: &faults::TargetError) { match it { faults::TargetError { 0: _0, .. } => typed!(_0: String) } }
fn _802(it: &faults::TargetError) { let faults::TargetError(_) = it; }
fn _803(it: &faults::Timing) { match it { faults::Timing { election_ms, start_ms, snapshot_writes, .. } => typed!(election_ms: u64, start_ms: u64, snapshot_writes: Option<u64>) } }
fn _804(it: &faults::Timing) { let faults::Timing { election_ms: _, start_ms: _, snapshot_writes: _ } = it; }
fn _805(it: &faults::TornWrite) { match it { faults::TornWrite { target, path, nth, keep_permille, boundary_bytes, .. } => typed!(target: faults::Role, path: String, nth: u64, keep_permille: u64, boundary_bytes: u64) } }
fn _806(it: &faults::TornWrite) { let faults::TornWrite { target: _, path: _, nth: _, keep_permille: _, boundary_bytes: _ } = it; }
fn _807(it: &faults::Treatment) { use faults::Treatment as It; match it { It::Cut { flap_period_ms, .. } => typed!(flap_period_ms: u64), It::Refuse { permille, .. } => typed!(permille: u32), It::Lose { permille, correlation_permille, .. } => typed!(permille: u32, correlation_permille: u32), It::Corrupt { permille, checksums, .. } => typed!(permille: u32, checksums: faults::Checksums), It::Duplicate { permille, apart_us, .. } => typed!(permille: u32, apart_us: u64), It::Limit { kbit_per_s, queue_ms, .. } => typed!(kbit_per_s: u64, queue_ms: u64), It::Delay { 0: _0, .. } => typed!(_0: faults::Delays), It::Reorder { permille, hold_us, .. } => typed!(permille: u32, hold_us: u64), _ => {} } }
fn _808(it: &faults::Treatment) { use faults::Treatment as It; let (It::Cut { flap_period_ms: _ } | It::Refuse { permille: _ } | It::Lose { permille: _, correlation_permille: _ } | It::Corrupt { permille: _, checksums: _ } | It::Duplicate { permille: _, apart_us: _ } | It::Limit { kbit_per_s: _, queue_ms: _ } | It::Delay(_) | It::Reorder { permille: _, hold_us: _ }) = it; }
fn _809(it: &faults::Unavailable) { match it { faults::Unavailable { cause, remedy, .. } => typed!(cause: String, remedy: String) } }
fn _810(it: &faults::Unavailable) { let faults::Unavailable { cause: _, remedy: _ } = it; }
fn _811(it: &faults::Undo) { use faults::Undo as It; match it { It::Start { 0: _0, .. } => typed!(_0: Vec<faults::Name>), It::Resume { 0: _0, .. } => typed!(_0: Vec<faults::Name>), It::Rejoin { 0: _0, .. } => typed!(_0: Vec<faults::Link>), It::TrueTime { 0: _0, .. } => typed!(_0: Vec<faults::Name>), It::Clear { 0: _0, .. } => typed!(_0: Vec<faults::Link>), It::Nothing => {}, It::Mend { 0: _0, .. } => typed!(_0: Vec<faults::Name>), It::Readmit { 0: _0, .. } => typed!(_0: Vec<faults::Name>), It::Lift { 0: _0, 1: _1, .. } => typed!(_0: faults::Kind, _1: Vec<faults::Name>), It::FinishUpgrade => {}, It::UpgradeAgain { 0: _0, .. } => typed!(_0: Vec<faults::Name>), _ => {} } }
fn _812(it: &faults::Undo) { use faults::Undo as It; let (It::Start(_) | It::Resume(_) | It::Rejoin(_) | It::TrueTime(_) | It::Clear(_) | It::Nothing | It::Mend(_) | It::Readmit(_) | It::Lift(_, _) | It::FinishUpgrade | It::UpgradeAgain(_)) = it; }
fn _813(it: &faults::UnknownName) { match it { faults::UnknownName { what, name, known, .. } => typed!(what: &'static str, name: String, known: Vec<&'static str>) } }
fn _814(it: &faults::UnknownName) { let faults::UnknownName { what: _, name: _, known: _ } = it; }
fn _815(it: &faults::Upgrade) { match it { faults::Upgrade { target, pause_ms, grace_ms, .. } => typed!(target: faults::Role, pause_ms: u64, grace_ms: u64) } }
fn _816(it: &faults::Upgrade) { let faults::Upgrade { target: _, pause_ms: _, grace_ms: _ } = it; }
fn _817(_: &dyn faults::Versions) {  }
fn _818<Me: faults::Versions>() -> fn(&Me) -> Vec<String> { <Me as faults::Versions>::names }
fn _819<Me: faults::Versions>() -> fn(&Me, &str, &str) -> Result<(), faults::TargetError> { <Me as faults::Versions>::choose }
fn _820<Me: faults::Versions>() -> fn(&Me, &str, u64) -> Result<histories::Value, faults::TargetError> { <Me as faults::Versions>::running }
fn _821() { struct Mine<Me>(Me); impl<Me> faults::Versions for Mine<Me> { fn names(self: &Self) -> Vec<String> { panic!() } fn choose(self: &Self, _: &str, _: &str) -> Result<(), faults::TargetError> { panic!() } fn running(self: &Self, _: &str, _: u64) -> Result<histories::Value, faults::TargetError> { panic!() } } }
const _: fn() -> faults::Unavailable = faults::no_commands;
const _: fn() -> faults::Unavailable = faults::no_versions;
const _: fn(&str) -> Result<Vec<(u64, faults::Undo)>, faults::LedgerError> = faults::open_undos;
const _: &[faults::Checksums] = <faults::Checksums>::ALL;
const _: &[faults::Clock] = <faults::Clock>::ALL;
const _: &[faults::CrashKind] = <faults::CrashKind>::ALL;
const _: &[faults::Direction] = <faults::Direction>::ALL;
const _: &[faults::DiskOperation] = <faults::DiskOperation>::ALL;
const _: &[faults::Distribution] = <faults::Distribution>::ALL;
const _: &[faults::Kind] = <faults::Kind>::ALL;
const _: &[faults::Moment] = <faults::Moment>::ALL;
const _: &[faults::Peers] = <faults::Peers>::ALL;
const _: &[faults::Profile] = <faults::Profile>::ALL;
const _: &[faults::Role] = <faults::Role>::ALL;
const _: &[faults::Scenario] = <faults::Scenario>::ALL;
const _: &[faults::Shape] = <faults::Shape>::ALL;
const _: [faults::Kind; 6] = <faults::Kind>::OF_SOUND_DISKS;
const _: fn(&faults::Action) -> faults::Kind = <faults::Action>::kind;
const _: fn(&faults::Condition) -> Option<u64> = <faults::Condition>::fault;
const _: fn(&faults::Draw<'_>) -> Result<faults::Schedule, faults::DrawError> = <faults::Schedule>::draw;
const _: fn(&faults::Draw<'_>, &faults::Staging<'_>) -> Result<(faults::Schedule, Vec<faults::Scene>), faults::DrawError> = <faults::Schedule>::draw_scenarios;
const _: fn(&faults::Schedule, &[faults::Name], u64) -> Result<(), faults::ScheduleError> = <faults::Schedule>::validate;
const _: fn(&mut faults::Injector, &dyn faults::Target) -> Vec<histories::Fault> = <faults::Injector>::heal_all;
const _: fn(&mut faults::Injector, &faults::Planned, Option<&str>) -> histories::Fault = <faults::Injector>::begin;
const _: fn(&mut faults::Injector, u64, &dyn faults::Target) -> Option<histories::Fault> = <faults::Injector>::beat;
const _: fn(&mut faults::Injector, u64, &dyn faults::Target) -> Option<histories::Fault> = <faults::Injector>::heal;
const _: fn(&mut faults::Injector, u64, &dyn faults::Target) -> Option<histories::Fault> = <faults::Injector>::inject;
const _: fn(&mut faults::Ledger, u64) -> Result<(), faults::LedgerError> = <faults::Ledger>::done;
const _: fn(&mut faults::Ledger, u64, faults::Undo) -> Result<(), faults::LedgerError> = <faults::Ledger>::note;
const _: fn(&mut faults::Schedule, &faults::Draw<'_>, u64) -> Result<(), faults::DrawError> = <faults::Schedule>::add_upgrades;
const _: fn(&mut faults::Schedule, u64, &[faults::Name]) = <faults::Schedule>::complete;
const _: fn(faults::Checksums) -> &'static str = <faults::Checksums>::name;
const _: fn(faults::Clock) -> &'static str = <faults::Clock>::name;
const _: fn(faults::CrashKind) -> &'static str = <faults::CrashKind>::name;
const _: fn(faults::Direction) -> &'static str = <faults::Direction>::name;
const _: fn(faults::DiskOperation) -> &'static str = <faults::DiskOperation>::name;
const _: fn(faults::Distribution) -> &'static str = <faults::Distribution>::name;
const _: fn(faults::Kind) -> &'static str = <faults::Kind>::name;
const _: fn(faults::Kind) -> bool = <faults::Kind>::may_end_nodes;
const _: fn(faults::Kind) -> bool = <faults::Kind>::needs_disk;
const _: fn(faults::Kind) -> bool = <faults::Kind>::needs_versions;
const _: fn(faults::Kind, &dyn faults::Target) -> Result<(), faults::Unavailable> = <faults::Kind>::available;
const _: fn(faults::Ledger) -> faults::Injector = <faults::Injector>::new;
const _: fn(faults::Moment) -> &'static str = <faults::Moment>::name;
const _: fn(faults::Peers) -> &'static str = <faults::Peers>::name;
const _: fn(faults::Profile) -> &'static str = <faults::Profile>::name;
const _: fn(faults::Profile) -> BTreeMap<faults::Kind, u32> = <faults::Profile>::kinds;
const _: fn(faults::Profile) -> faults::Rhythm = <faults::Profile>::rhythm;
const _: fn(faults::Role) -> &'static str = <faults::Role>::name;
const _: fn(faults::Role) -> bool = <faults::Role>::is_about_leader;
const _: fn(faults::Role) -> bool = <faults::Role>::is_majority;
const _: fn(faults::Role, &[faults::Name], Option<&str>) -> Vec<faults::Name> = <faults::Role>::resolve;
const _: fn(faults::Scenario) -> &'static str = <faults::Scenario>::name;
const _: fn(faults::Scenario) -> String = <faults::Scenario>::needs;
const _: fn(faults::Scenario) -> u64 = <faults::Scenario>::weight;
const _: fn(faults::Scenario, &BTreeMap<faults::Kind, u32>, usize) -> bool = <faults::Scenario>::fits;
const _: fn(faults::Shape) -> &'static str = <faults::Shape>::name;
const _: fn(faults::Shape) -> bool = <faults::Shape>::has_sides;
const _: fn(faults::Shape) -> bool = <faults::Shape>::is_about_leader;
const _: fn(faults::Shape, &[faults::Name], Option<&str>) -> Vec<faults::Name> = <faults::Shape>::targets;
const _: fn(faults::Shape, faults::Direction, &[faults::Name], Option<&str>) -> Vec<faults::Link> = <faults::Shape>::cuts;
const _: for<'s> fn(&'s faults::Condition) -> Option<&'s faults::Name> = <faults::Condition>::node;
const _: for<'s> fn(&'s faults::Injector) -> &'s faults::Ledger = <faults::Injector>::ledger;
const _: for<'s> fn(&'s faults::Ledger) -> &'s [(u64, faults::Undo)] = <faults::Ledger>::open;
fn _886(a0: impl std::io::Write + Send + 'static) -> faults::Ledger { <faults::Ledger>::new(a0) }
fn _887(it: String) -> impl From<faults::Checksums> + From<faults::Clock> + From<faults::Condition> + From<faults::CrashKind> + From<faults::Direction> + From<faults::DiskOperation> + From<faults::Distribution> + From<faults::Kind> + From<faults::Moment> + From<faults::Peers> + From<faults::Profile> + From<faults::Role> + From<faults::Scenario> + From<faults::Shape> { it }
fn _888(it: faults::Action) -> impl Clone + Debug + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _889(it: faults::BitFlip) -> impl Clone + Debug + Default + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize + std::hash::Hash { it }
fn _890(it: faults::Checksums) -> impl Clone + Copy + Debug + Display + Eq + Ord + PartialEq + PartialOrd + RefUnwindSafe + Send + Sync + TryFrom<String, Error = faults::UnknownName> + Unpin + UnwindSafe + serde::Serialize + std::hash::Hash + std::str::FromStr<Err = faults::UnknownName> { it }
fn _891(it: faults::Clock) -> impl Clone + Copy + Debug + Default + Display + Eq + Ord + PartialEq + PartialOrd + RefUnwindSafe + Send + Sync + TryFrom<String, Error = faults::UnknownName> + Unpin + UnwindSafe + serde::Serialize + std::hash::Hash + std::str::FromStr<Err = faults::UnknownName> { it }
fn _892(it: faults::ClockDrift) -> impl Clone + Copy + Debug + Default + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize + std::hash::Hash { it }
fn _893(it: faults::ClockFreeze) -> impl Clone + Copy + Debug + Default + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize + std::hash::Hash { it }
fn _894(it: faults::ClockJump) -> impl Clone + Copy + Debug + Default + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize + std::hash::Hash { it }
fn _895(it: faults::ClockStrobe) -> impl Clone + Copy + Debug + Default + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize + std::hash::Hash { it }
fn _896(it: faults::Command) -> impl Clone + Debug + Default + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _897(it: faults::Condition) -> impl Clone + Debug + Display + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize + std::hash::Hash { it }
fn _898(it: faults::Corrupt) -> impl Clone + Debug + Default + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _899(it: faults::CpuQuota) -> impl Clone + Copy + Debug + Default + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize + std::hash::Hash { it }
fn _900(it: faults::Crash) -> impl Clone + Copy + Debug + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _901(it: faults::CrashKind) -> impl Clone + Copy + Debug + Display + Eq + Ord + PartialEq + PartialOrd + RefUnwindSafe + Send + Sync + TryFrom<String, Error = faults::UnknownName> + Unpin + UnwindSafe + serde::Serialize + std::hash::Hash + std::str::FromStr<Err = faults::UnknownName> { it }
fn _902(it: faults::CrashLoop) -> impl Clone + Copy + Debug + Default + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize + std::hash::Hash { it }
fn _903(it: faults::CrashPoint) -> impl Clone + Debug + Default + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize + std::hash::Hash { it }
fn _904(it: faults::Damage) -> impl Clone + Copy + Debug + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _905(it: faults::Delay) -> impl Clone + Debug + Default + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _906(it: faults::Delays) -> impl Clone + Copy + Debug + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _907(it: faults::Direction) -> impl Clone + Copy + Debug + Default + Display + Eq + Ord + PartialEq + PartialOrd + RefUnwindSafe + Send + Sync + TryFrom<String, Error = faults::UnknownName> + Unpin + UnwindSafe + serde::Serialize + std::hash::Hash + std::str::FromStr<Err = faults::UnknownName> { it }
fn _908(it: faults::DiskFull) -> impl Clone + Copy + Debug + Default + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize + std::hash::Hash { it }
fn _909(it: faults::DiskOperation) -> impl Clone + Copy + Debug + Display + Eq + Ord + PartialEq + PartialOrd + RefUnwindSafe + Send + Sync + TryFrom<String, Error = faults::UnknownName> + Unpin + UnwindSafe + serde::Serialize + std::hash::Hash + std::str::FromStr<Err = faults::UnknownName> { it }
fn _910(it: faults::DiskRule) -> impl Clone + Debug + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _911(it: faults::Distortion) -> impl Clone + Copy + Debug + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize + std::hash::Hash { it }
fn _912(it: faults::Distribution) -> impl Clone + Copy + Debug + Display + Eq + Ord + PartialEq + PartialOrd + RefUnwindSafe + Send + Sync + TryFrom<String, Error = faults::UnknownName> + Unpin + UnwindSafe + serde::Serialize + std::hash::Hash + std::str::FromStr<Err = faults::UnknownName> { it }
fn _913(it: faults::DrawError) -> impl Clone + Debug + Display + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + std::error::Error { it }
fn _914(it: faults::Duplicate) -> impl Clone + Debug + Default + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _915(it: faults::FdLimit) -> impl Clone + Copy + Debug + Default + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize + std::hash::Hash { it }
fn _916(it: faults::Injector) -> impl Send + Unpin { it }
fn _917(it: faults::IoError) -> impl Clone + Debug + Default + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize + std::hash::Hash { it }
fn _918(it: faults::Kill) -> impl Clone + Copy + Debug + Default + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize + std::hash::Hash { it }
fn _919(it: faults::KillAtStart) -> impl Clone + Copy + Debug + Default + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize + std::hash::Hash { it }
fn _920(it: faults::Kind) -> impl Clone + Copy + Debug + Display + Eq + Ord + PartialEq + PartialOrd + RefUnwindSafe + Send + Sync + TryFrom<String, Error = faults::UnknownName> + Unpin + UnwindSafe + serde::Serialize + std::hash::Hash + std::str::FromStr<Err = faults::UnknownName> { it }
fn _921(it: faults::Ledger) -> impl Send + Unpin { it }
fn _922(it: faults::LedgerError) -> impl Debug + Display + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + std::error::Error { it }
fn _923(it: faults::LimitShown) -> impl Clone + Debug + Default + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe { it }
fn _924(it: faults::Link) -> impl Clone + Debug + Eq + Ord + PartialEq + PartialOrd + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize + std::hash::Hash { it }
fn _925(it: faults::Loss) -> impl Clone + Debug + Default + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _926(it: faults::LyingFsync) -> impl Clone + Debug + Default + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize + std::hash::Hash { it }
fn _927(it: faults::MemberChange) -> impl Clone + Copy + Debug + Default + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize + std::hash::Hash { it }
fn _928(it: faults::MemoryLimit) -> impl Clone + Copy + Debug + Default + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize + std::hash::Hash { it }
fn _929(it: faults::Moment) -> impl Clone + Copy + Debug + Display + Eq + Ord + PartialEq + PartialOrd + RefUnwindSafe + Send + Sync + TryFrom<String, Error = faults::UnknownName> + Unpin + UnwindSafe + serde::Serialize + std::hash::Hash + std::str::FromStr<Err = faults::UnknownName> { it }
fn _930(it: faults::NetworkAbility) -> impl Clone + Copy + Debug + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe { it }
fn _931(it: faults::Observed) -> impl Clone + Debug + Default + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe { it }
fn _932(it: faults::Part) -> impl Clone + Copy + Debug + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe { it }
fn _933(it: faults::Partition) -> impl Clone + Debug + Default + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _934(it: faults::Pause) -> impl Clone + Copy + Debug + Default + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize + std::hash::Hash { it }
fn _935(it: faults::Peers) -> impl Clone + Copy + Debug + Default + Display + Eq + Ord + PartialEq + PartialOrd + RefUnwindSafe + Send + Sync + TryFrom<String, Error = faults::UnknownName> + Unpin + UnwindSafe + serde::Serialize + std::hash::Hash + std::str::FromStr<Err = faults::UnknownName> { it }
fn _936(it: faults::Planned) -> impl Clone + Debug + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _937(it: faults::PowerLoss) -> impl Clone + Copy + Debug + Default + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize + std::hash::Hash { it }
fn _938(it: faults::Problem) -> impl Clone + Debug + Display + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + std::error::Error { it }
fn _939(it: faults::Profile) -> impl Clone + Copy + Debug + Default + Display + Eq + Ord + PartialEq + PartialOrd + RefUnwindSafe + Send + Sync + TryFrom<String, Error = faults::UnknownName> + Unpin + UnwindSafe + serde::Serialize + std::hash::Hash + std::str::FromStr<Err = faults::UnknownName> { it }
fn _940(it: faults::RateLimit) -> impl Clone + Debug + Default + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _941(it: faults::Reboot) -> impl Clone + Copy + Debug + Default + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize + std::hash::Hash { it }
fn _942(it: faults::RefuseConnections) -> impl Clone + Debug + Default + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _943(it: faults::Reorder) -> impl Clone + Debug + Default + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _944(it: faults::ResetConnections) -> impl Clone + Debug + Default + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _945(it: faults::Resource) -> impl Clone + Copy + Debug + Eq + Ord + PartialEq + PartialOrd + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _946(it: faults::Restart) -> impl Clone + Copy + Debug + Default + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize + std::hash::Hash { it }
fn _947(it: faults::Rhythm) -> impl Clone + Copy + Debug + Default + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe { it }
fn _948(it: faults::Role) -> impl Clone + Copy + Debug + Default + Display + Eq + Ord + PartialEq + PartialOrd + RefUnwindSafe + Send + Sync + TryFrom<String, Error = faults::UnknownName> + Unpin + UnwindSafe + serde::Serialize + std::hash::Hash + std::str::FromStr<Err = faults::UnknownName> { it }
fn _949(it: faults::Rollback) -> impl Clone + Copy + Debug + Default + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize + std::hash::Hash { it }
fn _950(it: faults::Rule) -> impl Clone + Debug + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe { it }
fn _951(it: faults::RuleCounts) -> impl Clone + Copy + Debug + Default + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _952(it: faults::Scenario) -> impl Clone + Copy + Debug + Display + Eq + Ord + PartialEq + PartialOrd + RefUnwindSafe + Send + Sync + TryFrom<String, Error = faults::UnknownName> + Unpin + UnwindSafe + serde::Serialize + std::hash::Hash + std::str::FromStr<Err = faults::UnknownName> { it }
fn _953(it: faults::Scene) -> impl Clone + Copy + Debug + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _954(it: faults::Schedule) -> impl Clone + Debug + Default + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _955(it: faults::ScheduleError) -> impl Clone + Debug + Display + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + std::error::Error { it }
fn _956(it: faults::Shape) -> impl Clone + Copy + Debug + Default + Display + Eq + Ord + PartialEq + PartialOrd + RefUnwindSafe + Send + Sync + TryFrom<String, Error = faults::UnknownName> + Unpin + UnwindSafe + serde::Serialize + std::hash::Hash + std::str::FromStr<Err = faults::UnknownName> { it }
fn _957(it: faults::SlowFsync) -> impl Clone + Debug + Default + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize + std::hash::Hash { it }
fn _958(it: faults::SlowStart) -> impl Clone + Copy + Debug + Default + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize + std::hash::Hash { it }
fn _959(it: faults::Spot) -> impl Clone + Copy + Debug + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _960(it: faults::TargetError) -> impl Clone + Debug + Display + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + std::error::Error { it }
fn _961(it: faults::Timing) -> impl Clone + Copy + Debug + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _962(it: faults::TornWrite) -> impl Clone + Debug + Default + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize + std::hash::Hash { it }
fn _963(it: faults::Treatment) -> impl Clone + Copy + Debug + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _964(it: faults::Unavailable) -> impl Clone + Debug + Display + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize + std::error::Error { it }
fn _965(it: faults::Undo) -> impl Clone + Debug + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _966(it: faults::UnknownName) -> impl Clone + Debug + Display + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + std::error::Error { it }
fn _967(it: faults::Upgrade) -> impl Clone + Copy + Debug + Default + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize + std::hash::Hash { it }
fn _968<'a>() -> fn(&'a [faults::Condition]) -> faults::Waiting<'a> { <faults::Waiting<'a>>::new }
fn _969<'a>() -> fn(&'a [faults::Condition], faults::Observed) -> faults::Waiting<'a> { <faults::Waiting<'a>>::since }
fn _970<'a>() -> fn(&'a faults::Schedule, &[faults::Kind]) -> faults::Agenda<'a> { <faults::Agenda<'a>>::new }
fn _971<'a>() -> fn(&faults::Agenda<'a>) -> bool { <faults::Agenda<'a>>::is_waiting }
fn _972<'a>() -> fn(&faults::Agenda<'a>, &faults::Planned) -> faults::Planned { <faults::Agenda<'a>>::cast }
fn _973<'a>() -> fn(&faults::Waiting<'a>) -> Option<&'a faults::Condition> { <faults::Waiting<'a>>::next }
fn _974<'a>() -> fn(&faults::Waiting<'a>) -> bool { <faults::Waiting<'a>>::is_over }
fn _975<'a>() -> fn(&mut faults::Agenda<'a>, bool) { <faults::Agenda<'a>>::set_all_follow }
fn _976<'a>() -> fn(&mut faults::Agenda<'a>, u64, &faults::Observed) -> faults::Next<'a> { <faults::Agenda<'a>>::next }
fn _977<'a>() -> fn(&mut faults::Waiting<'a>, &faults::Observed) -> bool { <faults::Waiting<'a>>::look }
fn _978<'a>(a0: &faults::Agenda<'a>) -> impl Iterator<Item = (&'a faults::Planned, &'a faults::Condition)> { <faults::Agenda<'a>>::never_begun(a0) }
fn _979<'a>(it: faults::Agenda<'a>) -> impl Debug + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe { it }
fn _980<'a>(it: faults::Draw<'a>) -> impl Clone + Debug + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe { it }
fn _981<'a>(it: faults::Next<'a>) -> impl Clone + Copy + Debug + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe { it }
fn _982<'a>(it: faults::Staging<'a>) -> impl Clone + Copy + Debug + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe { it }
fn _983<'a>(it: faults::Waiting<'a>) -> impl Clone + Debug + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe { it }
fn _984<'de>(it: faults::Action) -> impl serde::de::Deserialize<'de> { it }
fn _985<'de>(it: faults::BitFlip) -> impl serde::de::Deserialize<'de> where faults::BitFlip: Default { it }
fn _986<'de>(it: faults::Checksums) -> impl serde::de::Deserialize<'de> { it }
fn _987<'de>(it: faults::Clock) -> impl serde::de::Deserialize<'de> { it }
fn _988<'de>(it: faults::ClockDrift) -> impl serde::de::Deserialize<'de> where faults::ClockDrift: Default { it }
fn _989<'de>(it: faults::ClockFreeze) -> impl serde::de::Deserialize<'de> where faults::ClockFreeze: Default { it }
fn _990<'de>(it: faults::ClockJump) -> impl serde::de::Deserialize<'de> where faults::ClockJump: Default { it }
fn _991<'de>(it: faults::ClockStrobe) -> impl serde::de::Deserialize<'de> where faults::ClockStrobe: Default { it }
fn _992<'de>(it: faults::Command) -> impl serde::de::Deserialize<'de> where faults::Command: Default { it }
fn _993<'de>(it: faults::Condition) -> impl serde::de::Deserialize<'de> { it }
fn _994<'de>(it: faults::Corrupt) -> impl serde::de::Deserialize<'de> where faults::Corrupt: Default { it }
fn _995<'de>(it: faults::CpuQuota) -> impl serde::de::Deserialize<'de> where faults::CpuQuota: Default { it }
fn _996<'de>(it: faults::Crash) -> impl serde::de::Deserialize<'de> { it }
fn _997<'de>(it: faults::CrashKind) -> impl serde::de::Deserialize<'de> { it }
fn _998<'de>(it: faults::CrashLoop) -> impl serde::de::Deserialize<'de> where faults::CrashLoop: Default { it }
fn _999<'de>(it: faults::CrashPoint) -> impl serde::de::Deserialize<'de> where faults::CrashPoint: Default { it }
fn _1000<'de>(it: faults::Damage) -> impl serde::de::Deserialize<'de> { it }
fn _1001<'de>(it: faults::Delay) -> impl serde::de::Deserialize<'de> where faults::Delay: Default { it }
fn _1002<'de>(it: faults::Delays) -> impl serde::de::Deserialize<'de> { it }
fn _1003<'de>(it: faults::Direction) -> impl serde::de::Deserialize<'de> { it }
fn _1004<'de>(it: faults::DiskFull) -> impl serde::de::Deserialize<'de> where faults::DiskFull: Default { it }
fn _1005<'de>(it: faults::DiskOperation) -> impl serde::de::Deserialize<'de> { it }
fn _1006<'de>(it: faults::DiskRule) -> impl serde::de::Deserialize<'de> { it }
fn _1007<'de>(it: faults::Distortion) -> impl serde::de::Deserialize<'de> { it }
fn _1008<'de>(it: faults::Distribution) -> impl serde::de::Deserialize<'de> { it }
fn _1009<'de>(it: faults::Duplicate) -> impl serde::de::Deserialize<'de> where faults::Duplicate: Default { it }
fn _1010<'de>(it: faults::FdLimit) -> impl serde::de::Deserialize<'de> where faults::FdLimit: Default { it }
fn _1011<'de>(it: faults::IoError) -> impl serde::de::Deserialize<'de> where faults::IoError: Default { it }
fn _1012<'de>(it: faults::Kill) -> impl serde::de::Deserialize<'de> where faults::Kill: Default { it }
fn _1013<'de>(it: faults::KillAtStart) -> impl serde::de::Deserialize<'de> where faults::KillAtStart: Default { it }
fn _1014<'de>(it: faults::Kind) -> impl serde::de::Deserialize<'de> { it }
fn _1015<'de>(it: faults::Link) -> impl serde::de::Deserialize<'de> { it }
fn _1016<'de>(it: faults::Loss) -> impl serde::de::Deserialize<'de> where faults::Loss: Default { it }
fn _1017<'de>(it: faults::LyingFsync) -> impl serde::de::Deserialize<'de> where faults::LyingFsync: Default { it }
fn _1018<'de>(it: faults::MemberChange) -> impl serde::de::Deserialize<'de> where faults::MemberChange: Default { it }
fn _1019<'de>(it: faults::MemoryLimit) -> impl serde::de::Deserialize<'de> where faults::MemoryLimit: Default { it }
fn _1020<'de>(it: faults::Moment) -> impl serde::de::Deserialize<'de> { it }
fn _1021<'de>(it: faults::Partition) -> impl serde::de::Deserialize<'de> where faults::Partition: Default { it }
fn _1022<'de>(it: faults::Pause) -> impl serde::de::Deserialize<'de> where faults::Pause: Default { it }
fn _1023<'de>(it: faults::Peers) -> impl serde::de::Deserialize<'de> { it }
fn _1024<'de>(it: faults::Planned) -> impl serde::de::Deserialize<'de> { it }
fn _1025<'de>(it: faults::PowerLoss) -> impl serde::de::Deserialize<'de> where faults::PowerLoss: Default { it }
fn _1026<'de>(it: faults::Profile) -> impl serde::de::Deserialize<'de> { it }
fn _1027<'de>(it: faults::RateLimit) -> impl serde::de::Deserialize<'de> where faults::RateLimit: Default { it }
fn _1028<'de>(it: faults::Reboot) -> impl serde::de::Deserialize<'de> where faults::Reboot: Default { it }
fn _1029<'de>(it: faults::RefuseConnections) -> impl serde::de::Deserialize<'de> where faults::RefuseConnections: Default { it }
fn _1030<'de>(it: faults::Reorder) -> impl serde::de::Deserialize<'de> where faults::Reorder: Default { it }
fn _1031<'de>(it: faults::ResetConnections) -> impl serde::de::Deserialize<'de> where faults::ResetConnections: Default { it }
fn _1032<'de>(it: faults::Resource) -> impl serde::de::Deserialize<'de> { it }
fn _1033<'de>(it: faults::Restart) -> impl serde::de::Deserialize<'de> where faults::Restart: Default { it }
fn _1034<'de>(it: faults::Role) -> impl serde::de::Deserialize<'de> { it }
fn _1035<'de>(it: faults::Rollback) -> impl serde::de::Deserialize<'de> where faults::Rollback: Default { it }
fn _1036<'de>(it: faults::RuleCounts) -> impl serde::de::Deserialize<'de> { it }
fn _1037<'de>(it: faults::Scenario) -> impl serde::de::Deserialize<'de> { it }
fn _1038<'de>(it: faults::Scene) -> impl serde::de::Deserialize<'de> { it }
fn _1039<'de>(it: faults::Schedule) -> impl serde::de::Deserialize<'de> { it }
fn _1040<'de>(it: faults::Shape) -> impl serde::de::Deserialize<'de> { it }
fn _1041<'de>(it: faults::SlowFsync) -> impl serde::de::Deserialize<'de> where faults::SlowFsync: Default { it }
fn _1042<'de>(it: faults::SlowStart) -> impl serde::de::Deserialize<'de> where faults::SlowStart: Default { it }
fn _1043<'de>(it: faults::Spot) -> impl serde::de::Deserialize<'de> { it }
fn _1044<'de>(it: faults::Timing) -> impl serde::de::Deserialize<'de> { it }
fn _1045<'de>(it: faults::TornWrite) -> impl serde::de::Deserialize<'de> where faults::TornWrite: Default { it }
fn _1046<'de>(it: faults::Treatment) -> impl serde::de::Deserialize<'de> { it }
fn _1047<'de>(it: faults::Unavailable) -> impl serde::de::Deserialize<'de> { it }
fn _1048<'de>(it: faults::Undo) -> impl serde::de::Deserialize<'de> { it }
fn _1049<'de>(it: faults::Upgrade) -> impl serde::de::Deserialize<'de> where faults::Upgrade: Default { it }
fn _1050<'s>(a0: &'s faults::Injector) -> impl Iterator<Item = (u64, faults::Kind, &'s [faults::Name])> { <faults::Injector>::active(a0) }
fn _1051(it: &histories::At) { use histories::At as It; match it { It::Line { 0: _0, .. } => typed!(_0: u32), It::Index { 0: _0, .. } => typed!(_0: u64), _ => {} } }
fn _1052(it: &histories::At) { use histories::At as It; let (It::Line(_) | It::Index(_)) = it; }
const _: usize = histories::CHUNK_EVENTS_MAX;
const _: u64 = histories::CHUNK_LINGER_MS_MAX;
fn _1055(it: &histories::CannotExpress) { match it { histories::CannotExpress { format, index, what, .. } => typed!(format: histories::Format, index: u64, what: String) } }
fn _1056(it: &histories::CannotExpress) { let histories::CannotExpress { format: _, index: _, what: _ } = it; }
fn _1057(it: &histories::Completion) { match it { histories::Completion { process, f, key, outcome, value, node, error, path, .. } => typed!(process: u64, f: Arc<str>, key: Option<histories::Value>, outcome: histories::Outcome, value: histories::Value, node: Option<Arc<str>>, error: Option<Arc<str>>, path: Vec<Arc<str>>) } }
fn _1058(it: &histories::Completion) { let histories::Completion { process: _, f: _, key: _, outcome: _, value: _, node: _, error: _, path: _ } = it; }
fn _1059(it: &histories::Contradiction) { use histories::Contradiction as It; match it { It::NotInvoked { process, f, kind, .. } => typed!(process: u64, f: Arc<str>, kind: &'static str), It::StillOpen { process, f, open, invoked, .. } => typed!(process: u64, f: Arc<str>, open: Arc<str>, invoked: histories::At), It::OtherName { process, f, open, invoked, .. } => typed!(process: u64, f: Arc<str>, open: Arc<str>, invoked: histories::At), It::OtherKey { process, f, key, invoked, .. } => typed!(process: u64, f: Arc<str>, key: String, invoked: histories::At), It::TimeGoesBack { time_ns, before_ns, before, .. } => typed!(time_ns: u64, before_ns: u64, before: histories::At), It::IndexGoesBack { index, before_index, before, .. } => typed!(index: u64, before_index: u64, before: histories::At), _ => {} } }
fn _1060(it: &histories::Contradiction) { use histories::Contradiction as It; let (It::NotInvoked { process: _, f: _, kind: _ } | It::StillOpen { process: _, f: _, open: _, invoked: _ } | It::OtherName { process: _, f: _, open: _, invoked: _ } | It::OtherKey { process: _, f: _, key: _, invoked: _ } | It::TimeGoesBack { time_ns: _, before_ns: _, before: _ } | It::IndexGoesBack { index: _, before_index: _, before: _ }) = it; }
const _: usize = histories::EVENTS_MAX;
numbered!(histories::Encoding: Jsonl = 0, Binary = 1);
fn _1063(it: &histories::Encoding) { use histories::Encoding as It; let (It::Jsonl | It::Binary) = it; }
fn _1064(it: &histories::Event) { match it { histories::Event { index, time_ns, process, kind, f, key, value, node, error, path, .. } => typed!(index: u64, time_ns: u64, process: histories::Process, kind: histories::EventType, f: Arc<str>, key: Option<histories::Value>, value: histories::Value, node: Option<Arc<str>>, error: Option<Arc<str>>, path: Vec<Arc<str>>) } }
fn _1065(it: &histories::Event) { let histories::Event { index: _, time_ns: _, process: _, kind: _, f: _, key: _, value: _, node: _, error: _, path: _ } = it; }
numbered!(histories::EventType: Invoke = 0, Ok = 1, Fail = 2, Info = 3);
fn _1067(it: &histories::EventType) { use histories::EventType as It; let (It::Invoke | It::Ok | It::Fail | It::Info) = it; }
numbered!(histories::FailedCas: Observed = 0, NoEffect = 1);
fn _1069(it: &histories::FailedCas) { use histories::FailedCas as It; let (It::Observed | It::NoEffect) = it; }
fn _1070(it: &histories::Fault) { match it { histories::Fault { id, kind, phase, targets, parameters, evidence, effective, .. } => typed!(id: u64, kind: Arc<str>, phase: histories::FaultPhase, targets: Vec<Arc<str>>, parameters: histories::Value, evidence: histories::Value, effective: Option<bool>) } }
fn _1071(it: &histories::Fault) { let histories::Fault { id: _, kind: _, phase: _, targets: _, parameters: _, evidence: _, effective: _ } = it; }
numbered!(histories::FaultPhase: Begin = 0, Inject = 1, Heal = 2, Error = 3);
fn _1073(it: &histories::FaultPhase) { use histories::FaultPhase as It; let (It::Begin | It::Inject | It::Heal | It::Error) = it; }
fn _1074(it: &histories::FaultSpan) { match it { histories::FaultSpan { id, kind, targets, parameters, begin, inject, heal, error, inject_evidence, heal_evidence, effective, .. } => typed!(id: u64, kind: Arc<str>, targets: Vec<Arc<str>>, parameters: histories::Value, begin: Option<histories::Point>, inject: Option<histories::Point>, heal: Option<histories::Point>, error: Option<(histories::Point, histories::Value)>, inject_evidence: histories::Value, heal_evidence: histories::Value, effective: Option<bool>) } }
fn _1075(it: &histories::FaultSpan) { let histories::FaultSpan { id: _, kind: _, targets: _, parameters: _, begin: _, inject: _, heal: _, error: _, inject_evidence: _, heal_evidence: _, effective: _ } = it; }
numbered!(histories::Format: Jsonl = 0, Binary = 1, JepsenLog = 2, ElleJson = 3, Edn = 4, PorcupineKv = 5);
fn _1077(it: &histories::Format) { use histories::Format as It; let (It::Jsonl | It::Binary | It::JepsenLog | It::ElleJson | It::Edn | It::PorcupineKv) = it; }
const _: u64 = histories::HISTORY_BYTES_MAX;
fn _1079(it: &histories::Header) { match it { histories::Header { run, .. } => typed!(run: Option<histories::RunInfo>) } }
fn _1080(it: &histories::Header) { let histories::Header { run: _ } = it; }
fn _1081(it: &histories::History) { match it { histories::History { header, events, torn, failed_cas, passed_over, .. } => typed!(header: histories::Header, events: histories::Events, torn: bool, failed_cas: histories::FailedCas, passed_over: Vec<String>) } }
fn _1082(it: &histories::History) { let histories::History { header: _, events: _, torn: _, failed_cas: _, passed_over: _ } = it; }
fn _1083(it: &histories::Inconsistency) { match it { histories::Inconsistency { at, contradiction, .. } => typed!(at: histories::At, contradiction: histories::Contradiction) } }
fn _1084(it: &histories::Inconsistency) { let histories::Inconsistency { at: _, contradiction: _ } = it; }
fn _1085(it: &histories::Invocation) { match it { histories::Invocation { process, f, key, value, node, .. } => typed!(process: u64, f: Arc<str>, key: Option<histories::Value>, value: histories::Value, node: Option<Arc<str>>) } }
fn _1086(it: &histories::Invocation) { let histories::Invocation { process: _, f: _, key: _, value: _, node: _ } = it; }
fn _1087(it: &histories::NotAFault) { match it { histories::NotAFault { expected, found, .. } => typed!(expected: &'static str, found: String) } }
fn _1088(it: &histories::NotAFault) { let histories::NotAFault { expected: _, found: _ } = it; }
fn _1089(it: &histories::NotTuples) { match it { histories::NotTuples { index, found, .. } => typed!(index: u64, found: String) } }
fn _1090(it: &histories::NotTuples) { let histories::NotTuples { index: _, found: _ } = it; }
fn _1091(it: histories::Observer) -> Box<dyn FnMut(&histories::Event) + Send> { it }
fn _1092(it: &histories::Operation) { match it { histories::Operation { process, f, key, input, output, outcome, invoked, ended, node, error, path, line, .. } => typed!(process: u64, f: Arc<str>, key: Option<histories::Value>, input: histories::Value, output: histories::Value, outcome: histories::Outcome, invoked: histories::Point, ended: Option<histories::Point>, node: Option<Arc<str>>, error: Option<Arc<str>>, path: Vec<Arc<str>>, line: Option<u32>) } }
fn _1093(it: &histories::Operation) { let histories::Operation { process: _, f: _, key: _, input: _, output: _, outcome: _, invoked: _, ended: _, node: _, error: _, path: _, line: _ } = it; }
numbered!(histories::Outcome: Ok = 0, Fail = 1, Info = 2);
fn _1095(it: &histories::Outcome) { use histories::Outcome as It; let (It::Ok | It::Fail | It::Info) = it; }
fn _1096(it: &histories::PackedOperation) { match it { histories::PackedOperation { process, f, key, input, output, outcome, invoked, ended, .. } => typed!(process: u64, f: histories::Symbol, key: histories::Packed, input: histories::Packed, output: histories::Packed, outcome: histories::Outcome, invoked: histories::Place, ended: Option<histories::Place>) } }
fn _1097(it: &histories::PackedOperation) { let histories::PackedOperation { process: _, f: _, key: _, input: _, output: _, outcome: _, invoked: _, ended: _ } = it; }
fn _1098(it: &histories::Place) { match it { histories::Place { position, index, time_ns, .. } => typed!(position: u32, index: u64, time_ns: u64) } }
fn _1099(it: &histories::Place) { let histories::Place { position: _, index: _, time_ns: _ } = it; }
fn _1100(it: &histories::Point) { match it { histories::Point { index, time_ns, .. } => typed!(index: u64, time_ns: u64) } }
fn _1101(it: &histories::Point) { let histories::Point { index: _, time_ns: _ } = it; }
fn _1102(it: &histories::Position) { match it { histories::Position { change, as_of, stale, .. } => typed!(change: Option<u64>, as_of: Option<u64>, stale: bool) } }
fn _1103(it: &histories::Position) { let histories::Position { change: _, as_of: _, stale: _ } = it; }
fn _1104(it: &histories::Process) { use histories::Process as It; match it { It::Client { 0: _0, .. } => typed!(_0: u64), It::Nemesis => {}, _ => {} } }
fn _1105(it: &histories::Process) { use histories::Process as It; let (It::Client(_) | It::Nemesis) = it; }
const _: usize = histories::QUEUE_EVENTS_MAX;
const _: usize = histories::RECORDED_CHUNK_EVENTS_MAX;
fn _1108(it: &histories::ReadError) { match it { histories::ReadError { file, line, column, kind, .. } => typed!(file: String, line: Option<u32>, column: Option<u32>, kind: histories::ReadErrorKind) } }
fn _1109(it: &histories::ReadError) { let histories::ReadError { file: _, line: _, column: _, kind: _ } = it; }
fn _1110(it: &histories::ReadErrorKind) { use histories::ReadErrorKind as It; match it { It::Unreadable { 0: _0, .. } => typed!(_0: std::io::Error), It::TooLong => {}, It::Empty => {}, It::Unrecognised => {}, It::Compressed { program, .. } => typed!(program: &'static str), It::NotText => {}, It::Version { found, .. } => typed!(found: String), It::Malformed { 0: _0, .. } => typed!(_0: String), It::CutOff { 0: _0, .. } => typed!(_0: String), It::Damaged { chunk, first, last, .. } => typed!(chunk: usize, first: usize, last: Option<usize>), It::Unordered { back_ns, .. } => typed!(back_ns: u64), It::Inconsistent { 0: _0, .. } => typed!(_0: histories::Inconsistency), It::InconsistentAlone { 0: _0, .. } => typed!(_0: Box<histories::Inconsistency>), _ => {} } }
fn _1111(it: &histories::ReadErrorKind) { use histories::ReadErrorKind as It; let (It::Unreadable(_) | It::TooLong | It::Empty | It::Unrecognised | It::Compressed { program: _ } | It::NotText | It::Version { found: _ } | It::Malformed(_) | It::CutOff(_) | It::Damaged { chunk: _, first: _, last: _ } | It::Unordered { back_ns: _ } | It::Inconsistent(_) | It::InconsistentAlone(_) | _) = it; }
fn _1112(it: &histories::RecordError) { use histories::RecordError as It; match it { It::Write { kind, message, .. } => typed!(kind: std::io::ErrorKind, message: String), It::Stopped => {}, It::Finished => {}, _ => {} } }
fn _1113(it: &histories::RecordError) { use histories::RecordError as It; let (It::Write { kind: _, message: _ } | It::Stopped | It::Finished) = it; }
fn _1114(it: &histories::Recorded) { match it { histories::Recorded { events, invoked, ok, fail, info, faults, bytes, .. } => typed!(events: u64, invoked: u64, ok: u64, fail: u64, info: u64, faults: u64, bytes: u64) } }
fn _1115(it: &histories::Recorded) { let histories::Recorded { events: _, invoked: _, ok: _, fail: _, info: _, faults: _, bytes: _ } = it; }
fn _1116(it: &histories::RunInfo) { match it { histories::RunInfo { system, workload, model, nodes, clients, faults, seed, .. } => typed!(system: String, workload: String, model: String, nodes: Vec<String>, clients: u64, faults: Vec<String>, seed: u64) } }
fn _1117(it: &histories::RunInfo) { let histories::RunInfo { system: _, workload: _, model: _, nodes: _, clients: _, faults: _, seed: _ } = it; }
numbered!(histories::Tuples: No = 0, Perhaps = 1, Surely = 2);
fn _1119(it: &histories::Tuples) { use histories::Tuples as It; let (It::No | It::Perhaps | It::Surely) = it; }
fn _1120(it: &histories::Turn) { match it { histories::Turn { number, position, ends, berth, .. } => typed!(number: u32, position: u32, ends: bool, berth: u32) } }
fn _1121(it: &histories::Turn) { let histories::Turn { number: _, position: _, ends: _, berth: _ } = it; }
fn _1122(it: &histories::UnknownFormat) { match it { histories::UnknownFormat { 0: _0, .. } => typed!(_0: String) } }
fn _1123(it: &histories::UnknownFormat) { let histories::UnknownFormat(_) = it; }
const _: u64 = histories::VERSION;
fn _1125(it: &histories::Value) { use histories::Value as It; match it { It::Nil => {}, It::Bool { 0: _0, .. } => typed!(_0: bool), It::Int { 0: _0, .. } => typed!(_0: i64), It::Text { 0: _0, .. } => typed!(_0: Arc<str>), It::List { 0: _0, .. } => typed!(_0: Vec<histories::Value>), It::Map { 0: _0, .. } => typed!(_0: Vec<(histories::Value, histories::Value)>), _ => {} } }
fn _1126(it: &histories::Value) { use histories::Value as It; let (It::Nil | It::Bool(_) | It::Int(_) | It::Text(_) | It::List(_) | It::Map(_)) = it; }
fn _1127(it: &histories::WriteError) { use histories::WriteError as It; match it { It::CannotExpress { 0: _0, .. } => typed!(_0: histories::CannotExpress), It::Io { 0: _0, .. } => typed!(_0: std::io::Error), _ => {} } }
fn _1128(it: &histories::WriteError) { use histories::WriteError as It; let (It::CannotExpress(_) | It::Io(_)) = it; }
const _: fn(&histories::History, &histories::History, histories::Format) -> Result<(), histories::CannotExpress> = histories::compare;
const _: fn(&[u8]) -> Result<histories::Format, histories::ReadError> = histories::detect;
use histories::edn as _;
const _: usize = histories::edn::DEPTH_MAX;
const _: fn(&str) -> Result<histories::Value, histories::edn::EdnError> = histories::edn::parse_value;
const _: fn(&histories::History, histories::Format) -> Vec<&'static str> = histories::left_out;
const _: fn(&Path, Option<histories::Format>) -> Result<(histories::History, histories::Format), histories::ReadError> = histories::open;
const _: fn(&str, &[u8], Option<histories::Format>) -> Result<histories::History, histories::ReadError> = histories::read;
const _: fn(&Path, Option<histories::Format>) -> Result<histories::History, histories::ReadError> = histories::read_file;
fn _1138(a0: &histories::History, a1: histories::Format, a2: impl std::io::Write) -> Result<(), histories::WriteError> { histories::write(a0, a1, a2) }
fn _1139(a0: &histories::History, a1: impl std::io::Write) -> std::io::Result<()> { histories::write_binary(a0, a1) }
fn _1140(a0: &histories::History, a1: impl std::io::Write) -> std::io::Result<()> { histories::write_jsonl(a0, a1) }
const _: [histories::Encoding; 2] = <histories::Encoding>::ALL;
const _: [histories::EventType; 4] = <histories::EventType>::ALL;
const _: [histories::FaultPhase; 4] = <histories::FaultPhase>::ALL;
const _: [histories::Format; 6] = <histories::Format>::ALL;
const _: fn(&Path, u64) -> Result<Option<histories::Parts>, histories::ReadError> = <histories::Parts>::open;
const _: fn(&Path, u64) -> Result<Option<histories::Splitter>, histories::ReadError> = <histories::Splitter>::open;
const _: fn(&[histories::Operation]) -> histories::History = <histories::History>::from_operations;
const _: fn(&histories::Events) -> Option<histories::Event> = <histories::Events>::first;
const _: fn(&histories::Events) -> Option<histories::Event> = <histories::Events>::last;
const _: fn(&histories::Events) -> bool = <histories::Events>::is_empty;
const _: fn(&histories::Events) -> usize = <histories::Events>::heap_bytes;
const _: fn(&histories::Events) -> usize = <histories::Events>::len;
const _: fn(&histories::Events) -> usize = <histories::Events>::symbols_len;
const _: fn(&histories::Events, &histories::Value) -> Option<histories::Packed> = <histories::Events>::find;
const _: fn(&histories::Events, &str) -> Option<histories::Symbol> = <histories::Events>::symbol;
const _: fn(&histories::Events, histories::Packed) -> histories::Value = <histories::Events>::value_of;
const _: fn(&histories::Events, usize) -> Option<histories::Symbol> = <histories::Events>::error;
const _: fn(&histories::Events, usize) -> Option<histories::Symbol> = <histories::Events>::node;
const _: fn(&histories::Events, usize) -> Option<u32> = <histories::Events>::line;
const _: fn(&histories::Events, usize) -> histories::Event = <histories::Events>::get;
const _: fn(&histories::Events, usize) -> histories::Packed = <histories::Events>::key;
const _: fn(&histories::Events, usize) -> histories::Position = <histories::Events>::log_position;
const _: fn(&histories::Events, usize) -> histories::Process = <histories::Events>::process;
const _: fn(&histories::Events, usize) -> u64 = <histories::Events>::index;
const _: fn(&histories::Fault, u64, u64) -> histories::Event = <histories::Fault>::to_event;
const _: fn(&histories::History) -> Option<(histories::Value, histories::Value)> = <histories::History>::odd_number;
const _: fn(&histories::History) -> Option<(histories::Value, histories::Value)> = <histories::History>::other_form;
const _: fn(&histories::History) -> Result<(), histories::Inconsistency> = <histories::History>::validate;
const _: fn(&histories::History) -> Vec<histories::FaultSpan> = <histories::History>::faults;
const _: fn(&histories::History) -> bool = <histories::History>::has_invocations;
const _: fn(&histories::History) -> bool = <histories::History>::has_sets;
const _: fn(&histories::History) -> bool = <histories::History>::has_unusual_numbers;
const _: fn(&histories::History) -> bool = <histories::History>::may_hide_keys;
const _: fn(&histories::History) -> histories::Tuples = <histories::History>::tuples;
const _: fn(&histories::Parts) -> u64 = <histories::Parts>::acknowledged;
const _: fn(&histories::Parts) -> u64 = <histories::Parts>::operations;
const _: fn(&histories::Parts) -> usize = <histories::Parts>::count;
const _: fn(&histories::Recorder) -> Result<histories::Recorded, histories::RecordError> = <histories::Recorder>::finish;
const _: fn(&histories::Recorder, &histories::Fault) -> Result<histories::Point, histories::RecordError> = <histories::Recorder>::fault;
const _: fn(&histories::Recorder, &str, histories::Value) -> Result<histories::Point, histories::RecordError> = <histories::Recorder>::note;
const _: fn(&histories::Recorder, histories::Completion) -> Result<histories::Point, histories::RecordError> = <histories::Recorder>::complete;
const _: fn(&histories::Recorder, histories::Completion, histories::Position) -> Result<histories::Point, histories::RecordError> = <histories::Recorder>::complete_at;
const _: fn(&histories::Recorder, histories::Invocation) -> Result<histories::Point, histories::RecordError> = <histories::Recorder>::invoke;
const _: fn(&histories::Value) -> Option<i64> = <histories::Value>::as_int;
const _: fn(&histories::Value) -> Option<u64> = <histories::Value>::as_u64;
const _: fn(&histories::Value) -> bool = <histories::Value>::is_nil;
const _: fn(&histories::Value) -> histories::Value = <histories::Value>::with_unified_numbers;
const _: fn(&mut histories::Events, &histories::Value) -> histories::Packed = <histories::Events>::pack;
const _: fn(&mut histories::Events, histories::Event) = <histories::Events>::push;
const _: fn(&mut histories::Events, histories::Event, histories::Position) = <histories::Events>::push_at;
const _: fn(&mut histories::History) -> Result<(), histories::NotTuples> = <histories::History>::split_tuples;
const _: fn(&mut histories::History) -> bool = <histories::History>::expand_drains;
const _: fn(&mut histories::History) = <histories::History>::unify_numbers;
const _: fn(&mut histories::Operation, &histories::Event, histories::FailedCas) = <histories::Operation>::complete;
const _: fn(&mut histories::Parts, usize) -> Result<histories::History, histories::ReadError> = <histories::Parts>::read;
const _: fn(&mut histories::Splitter) -> Result<Option<(histories::PartId, histories::History)>, histories::ReadError> = <histories::Splitter>::next_part;
const _: fn(&mut histories::Splitter) -> Result<bool, histories::ReadError> = <histories::Splitter>::advance;
const _: fn(&mut histories::Tail, &[u8]) -> Result<Vec<histories::Event>, histories::ReadError> = <histories::Tail>::push;
const _: fn(&mut histories::Tail, &[u8]) -> Result<histories::Events, histories::ReadError> = <histories::Tail>::take;
const _: fn(&str) -> Option<histories::EventType> = <histories::EventType>::from_name;
const _: fn() -> histories::Events = <histories::Events>::new;
const _: fn() -> histories::Tail = <histories::Tail>::new;
const _: fn(bool) -> histories::Packed = <histories::Packed>::from_bool;
const _: fn(histories::Encoding) -> &'static str = <histories::Encoding>::file_name;
const _: fn(histories::Encoding) -> histories::Format = <histories::Encoding>::format;
const _: fn(histories::EventType) -> &'static str = <histories::EventType>::name;
const _: fn(histories::FaultPhase) -> &'static str = <histories::FaultPhase>::name;
const _: fn(histories::Format) -> &'static str = <histories::Format>::name;
const _: fn(histories::Packed) -> Option<(i64, i64)> = <histories::Packed>::as_pair;
const _: fn(histories::Packed) -> Option<bool> = <histories::Packed>::as_bool;
const _: fn(histories::Packed) -> Option<i64> = <histories::Packed>::as_int;
const _: fn(histories::Packed) -> Option<usize> = <histories::Packed>::table_number;
const _: fn(histories::Packed) -> bool = <histories::Packed>::is_inline;
const _: fn(histories::Packed) -> bool = <histories::Packed>::is_nil;
const _: fn(histories::Packed) -> u64 = <histories::Packed>::to_bits;
const _: fn(histories::Place) -> histories::Point = <histories::Place>::point;
const _: fn(histories::Splitter) -> Result<Option<histories::Parts>, histories::ReadError> = <histories::Splitter>::finish;
const _: fn(histories::Symbol) -> usize = <histories::Symbol>::number;
const _: fn(i64) -> Option<histories::Packed> = <histories::Packed>::from_int;
const _: fn(i64, i64) -> Option<histories::Packed> = <histories::Packed>::from_pair;
const _: fn(u64) -> histories::Position = <histories::Position>::of_change;
const _: fn(u64, &histories::Event) -> histories::Operation = <histories::Operation>::begun_by;
const _: for<'s> fn(&'s histories::Events) -> &'s [histories::EventType] = <histories::Events>::kinds;
const _: for<'s> fn(&'s histories::Events) -> &'s [histories::Packed] = <histories::Events>::values;
const _: for<'s> fn(&'s histories::Events) -> &'s [histories::Symbol] = <histories::Events>::fs;
const _: for<'s> fn(&'s histories::Events) -> &'s [u32] = <histories::Events>::nemesis_positions;
const _: for<'s> fn(&'s histories::Events) -> &'s [u64] = <histories::Events>::times_ns;
const _: for<'s> fn(&'s histories::Events) -> histories::Iter<'s> = <histories::Events>::iter;
const _: for<'s> fn(&'s histories::Events, histories::Packed) -> Option<&'s str> = <histories::Events>::text;
const _: for<'s> fn(&'s histories::Events, histories::Packed) -> Option<histories::List<'s>> = <histories::Events>::list;
const _: for<'s> fn(&'s histories::Events, histories::Symbol) -> &'s str = <histories::Events>::symbol_name;
const _: for<'s> fn(&'s histories::Events, usize) -> &'s [histories::Symbol] = <histories::Events>::path;
const _: for<'s> fn(&'s histories::History) -> &'s [String] = <histories::History>::notes;
const _: for<'s> fn(&'s histories::History) -> histories::Operations<'s> = <histories::History>::operations;
const _: for<'s> fn(&'s histories::Parts) -> &'s histories::History = <histories::Parts>::outline;
const _: for<'s> fn(&'s histories::Parts, usize) -> &'s histories::PartId = <histories::Parts>::id;
const _: for<'s> fn(&'s histories::Value) -> Option<&'s [histories::Value]> = <histories::Value>::as_list;
const _: for<'s> fn(&'s histories::Value) -> Option<&'s str> = <histories::Value>::as_text;
const _: for<'s> fn(&'s histories::Value, &str) -> Option<&'s histories::Value> = <histories::Value>::get;
const _: histories::Packed = <histories::Packed>::FALSE;
const _: histories::Packed = <histories::Packed>::NIL;
const _: histories::Packed = <histories::Packed>::TRUE;
fn _1243(a0: histories::Encoding, a1: impl std::io::Write + Send + 'static, a2: &histories::Header, a3: impl Fn() -> u64 + Send + Sync + 'static, a4: Option<histories::Observer>) -> Result<histories::Recorder, histories::RecordError> { <histories::Recorder>::start_as(a0, a1, a2, a3, a4) }
fn _1244(a0: impl std::io::Write + Send + 'static, a1: &histories::Header, a2: impl Fn() -> u64 + Send + Sync + 'static, a3: Option<histories::Observer>) -> Result<histories::Recorder, histories::RecordError> { <histories::Recorder>::start(a0, a1, a2, a3) }
fn _1245(it: histories::At) -> impl Clone + Copy + Debug + Display + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe { it }
fn _1246(it: histories::CannotExpress) -> impl Clone + Debug + Display + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + std::error::Error { it }
fn _1247(it: histories::Completion) -> impl Clone + Debug + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe { it }
fn _1248(it: histories::Contradiction) -> impl Clone + Debug + Display + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + std::error::Error { it }
fn _1249(it: histories::Encoding) -> impl Clone + Copy + Debug + Default + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + std::hash::Hash { it }
fn _1250(it: histories::Event) -> impl Clone + Debug + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe { it }
fn _1251(it: histories::EventType) -> impl Clone + Copy + Debug + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + std::hash::Hash { it }
fn _1252(it: histories::Events) -> impl Clone + Debug + Default + Eq + Extend<histories::Event> + From<Vec<histories::Event>> + FromIterator<histories::Event> + PartialEq + PartialEq<Vec<histories::Event>> + PartialEq<[histories::Event]> + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe { it }
fn _1253(it: histories::FailedCas) -> impl Clone + Copy + Debug + Default + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + std::hash::Hash { it }
fn _1254(it: histories::Fault) -> impl Clone + Debug + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + for<'any> TryFrom<&'any histories::Event, Error = histories::NotAFault> { it }
fn _1255(it: histories::FaultPhase) -> impl Clone + Copy + Debug + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + std::hash::Hash { it }
fn _1256(it: histories::FaultSpan) -> impl Clone + Debug + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe { it }
fn _1257(it: histories::Format) -> impl Clone + Copy + Debug + Display + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + std::hash::Hash + std::str::FromStr<Err = histories::UnknownFormat> { it }
fn _1258(it: histories::Header) -> impl Clone + Debug + Default + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe { it }
fn _1259(it: histories::History) -> impl Clone + Debug + Default + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe { it }
fn _1260(it: histories::Inconsistency) -> impl Clone + Debug + Display + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + std::error::Error { it }
fn _1261(it: histories::Invocation) -> impl Clone + Debug + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe { it }
fn _1262(it: histories::NotAFault) -> impl Clone + Debug + Display + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + std::error::Error { it }
fn _1263(it: histories::NotTuples) -> impl Clone + Debug + Display + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + std::error::Error { it }
fn _1264(it: histories::Operation) -> impl Clone + Debug + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe { it }
fn _1265(it: histories::Outcome) -> impl Clone + Copy + Debug + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + std::hash::Hash { it }
fn _1266(it: histories::Packed) -> impl Clone + Copy + Debug + Default + Eq + Ord + PartialEq + PartialOrd + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + std::hash::Hash { it }
fn _1267(it: histories::PackedOperation) -> impl Clone + Copy + Debug + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + std::hash::Hash { it }
fn _1268(it: histories::PartId) -> impl Clone + Debug + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + std::hash::Hash { it }
fn _1269(it: histories::Parts) -> impl Debug + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe { it }
fn _1270(it: histories::Place) -> impl Clone + Copy + Debug + Eq + Ord + PartialEq + PartialOrd + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + std::hash::Hash { it }
fn _1271(it: histories::Point) -> impl Clone + Copy + Debug + Default + Eq + Ord + PartialEq + PartialOrd + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + std::hash::Hash { it }
fn _1272(it: histories::Position) -> impl Clone + Copy + Debug + Default + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + std::hash::Hash { it }
fn _1273(it: histories::Process) -> impl Clone + Copy + Debug + Display + Eq + Ord + PartialEq + PartialOrd + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + std::hash::Hash { it }
fn _1274(it: histories::ReadError) -> impl Debug + Display + From<histories::Inconsistency> + Send + Sync + Unpin + std::error::Error { it }
fn _1275(it: histories::ReadErrorKind) -> impl Debug + Display + Send + Sync + Unpin { it }
fn _1276(it: histories::RecordError) -> impl Clone + Debug + Display + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + std::error::Error { it }
fn _1277(it: histories::Recorded) -> impl Clone + Copy + Debug + Default + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe { it }
fn _1278(it: histories::Recorder) -> impl Drop + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe { it }
fn _1279(it: histories::RunInfo) -> impl Clone + Debug + Default + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe { it }
fn _1280(it: histories::Splitter) -> impl Debug + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe { it }
fn _1281(it: histories::Symbol) -> impl Clone + Copy + Debug + Default + Eq + Ord + PartialEq + PartialOrd + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + std::hash::Hash { it }
fn _1282(it: histories::Tail) -> impl Debug + Default + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe { it }
fn _1283(it: histories::Tuples) -> impl Clone + Copy + Debug + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe { it }
fn _1284(it: histories::Turn) -> impl Clone + Copy + Debug + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + std::hash::Hash { it }
fn _1285(it: histories::UnknownFormat) -> impl Clone + Debug + Display + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + std::error::Error { it }
fn _1286(it: histories::Value) -> impl Clone + Debug + Default + Display + Eq + From<String> + From<Vec<histories::Value>> + From<bool> + From<i64> + Ord + PartialEq + PartialOrd + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + for<'any> From<&'any str> + serde::Serialize + std::hash::Hash { it }
fn _1287(it: histories::WriteError) -> impl Debug + Display + From<histories::CannotExpress> + From<std::io::Error> + Send + Sync + Unpin + std::error::Error { it }
fn _1288(it: histories::edn::EdnError) -> impl Clone + Debug + Display + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + std::error::Error { it }
fn _1289<'a>() -> fn(&histories::List<'a>) -> Option<histories::Packed> { <histories::List<'a>>::last }
fn _1290<'a>() -> fn(&histories::List<'a>) -> bool { <histories::List<'a>>::is_empty }
fn _1291<'a>() -> fn(&histories::List<'a>) -> usize { <histories::List<'a>>::len }
fn _1292<'a>() -> fn(&histories::List<'a>, usize) -> Option<histories::Packed> { <histories::List<'a>>::get }
fn _1293<'a>() -> fn(&histories::Operations<'a>) -> &'a histories::Events { <histories::Operations<'a>>::events }
fn _1294<'a>() -> fn(&histories::Operations<'a>) -> Vec<histories::Operation> { <histories::Operations<'a>>::to_vec }
fn _1295<'a>() -> fn(&histories::Operations<'a>) -> bool { <histories::Operations<'a>>::is_empty }
fn _1296<'a>() -> fn(&histories::Operations<'a>) -> usize { <histories::Operations<'a>>::berths_len }
fn _1297<'a>() -> fn(&histories::Operations<'a>) -> usize { <histories::Operations<'a>>::len }
fn _1298<'a>() -> fn(&histories::Operations<'a>, histories::Packed) -> histories::Value { <histories::Operations<'a>>::value_of }
fn _1299<'a>() -> fn(&histories::Operations<'a>, histories::Symbol) -> &'a str { <histories::Operations<'a>>::symbol_name }
fn _1300<'a>() -> fn(&histories::Operations<'a>, usize) -> (histories::Outcome, histories::Packed) { <histories::Operations<'a>>::outcome }
fn _1301<'a>() -> fn(&histories::Operations<'a>, usize) -> (u64, histories::Place, Option<histories::Place>) { <histories::Operations<'a>>::span }
fn _1302<'a>() -> fn(&histories::Operations<'a>, usize) -> (usize, Option<usize>) { <histories::Operations<'a>>::positions }
fn _1303<'a>() -> fn(&histories::Operations<'a>, usize) -> histories::Operation { <histories::Operations<'a>>::get }
fn _1304<'a>() -> fn(&histories::Operations<'a>, usize) -> histories::PackedOperation { <histories::Operations<'a>>::packed }
fn _1305<'a>() -> fn(&histories::Operations<'a>, usize) -> histories::Position { <histories::Operations<'a>>::log_position }
fn _1306<'a>() -> fn(histories::List<'a>, histories::List<'_>) -> bool { <histories::List<'a>>::starts_with }
fn _1307<'a>() -> fn(histories::List<'a>, histories::Packed) -> bool { <histories::List<'a>>::contains }
fn _1308<'a>() -> fn(histories::List<'a>, usize) -> histories::List<'a> { <histories::List<'a>>::first }
fn _1309<'a>() -> for<'s> fn(&'s histories::Operations<'a>) -> histories::OperationIter<'s> { <histories::Operations<'a>>::iter }
fn _1310<'a>() -> for<'s> fn(&'s histories::Operations<'a>) -> histories::Turns<'s> { <histories::Operations<'a>>::turns }
fn _1311<'a>(a0: histories::List<'a>) -> impl DoubleEndedIterator<Item = histories::Packed> + ExactSizeIterator + use<'a> { <histories::List<'a>>::iter(a0) }
fn _1312<'a>(it: &'a histories::Events) -> impl IntoIterator<Item = histories::Event, IntoIter = histories::Iter<'a>> { it }
fn _1313<'a>(it: histories::Iter<'a>) -> impl Clone + Debug + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe { it }
fn _1314<'a>(it: histories::List<'a>) -> impl Clone + Copy + Debug + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe { it }
fn _1315<'a>(it: histories::OperationIter<'a>) -> impl Clone + Debug + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe { it }
fn _1316<'a>(it: histories::Operations<'a>) -> impl Clone + Debug + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe { it }
fn _1317<'a>(it: histories::Turns<'a>) -> impl Clone + Debug + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe { it }
fn _1318<'de>(it: histories::Value) -> impl serde::de::Deserialize<'de> { it }
fn _1319<'i, 'a>(it: &'a histories::Operations<'i>) -> impl IntoIterator<Item = histories::Operation, IntoIter = histories::OperationIter<'a>> { it }
fn _1320<'i>(it: histories::Iter<'i>) -> impl DoubleEndedIterator + ExactSizeIterator + Iterator<Item = histories::Event> + std::iter::FusedIterator { it }
fn _1321<'i>(it: histories::List<'i>) -> impl Default + Eq + PartialEq { it }
fn _1322<'i>(it: histories::OperationIter<'i>) -> impl DoubleEndedIterator + ExactSizeIterator + Iterator<Item = histories::Operation> + std::iter::FusedIterator { it }
fn _1323<'i>(it: histories::Turns<'i>) -> impl Iterator<Item = histories::Turn> + std::iter::FusedIterator { it }
fn _1324<'s>(a0: &'s histories::Events) -> impl Iterator<Item = (usize, histories::Position)> + 's { <histories::Events>::log_positions(a0) }
fn _1325<'s>(a0: &'s histories::Events) -> impl Iterator<Item = histories::Event> + 's { <histories::Events>::nemesis(a0) }
fn _1326(it: &hugepages::HugePages) { match it { hugepages::HugePages => {} } }
fn _1327(it: &hugepages::HugePages) { let hugepages::HugePages = it; }
const _: fn(u64) = hugepages::fit_address_space;
fn _1329(a0: impl Fn() -> (&'static str, u8) + Send + Sync + 'static) { hugepages::last_words(a0) }
const _: fn() = hugepages::out_of_memory;
fn _1331(it: hugepages::HugePages) -> impl Clone + Copy + Debug + Default + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + std::alloc::GlobalAlloc { it }
fn _1332(it: &maelstrom::Availability) { match it { maelstrom::Availability { ppm, .. } => typed!(ppm: u32) } }
fn _1333(it: &maelstrom::Availability) { let maelstrom::Availability { ppm: _ } = it; }
fn _1334(it: maelstrom::Body) -> serde_json::Map<String, serde_json::Value> { it }
const _: &[maelstrom::Challenge; 10] = &maelstrom::CHALLENGES;
fn _1336(it: &maelstrom::CallError) { use maelstrom::CallError as It; match it { It::Timeout { 0: _0, .. } => typed!(_0: u64), It::Error { 0: _0, .. } => typed!(_0: maelstrom::ErrorReply), It::Wrong { 0: _0, .. } => typed!(_0: String), _ => {} } }
fn _1337(it: &maelstrom::CallError) { use maelstrom::CallError as It; let (It::Timeout(_) | It::Error(_) | It::Wrong(_)) = it; }
fn _1338(it: &maelstrom::Challenge) { match it { maelstrom::Challenge { settles, .. } => typed!(settles: bool) } }
fn _1339(it: &maelstrom::ClusterSpec) { match it { maelstrom::ClusterSpec { nodes, seed, latency, loss_ppm, messages, shown, .. } => typed!(nodes: maelstrom::NodesSpec, seed: u64, latency: maelstrom::Latency, loss_ppm: u32, messages: PathBuf, shown: maelstrom::Shown) } }
fn _1340(it: &maelstrom::ClusterSpec) { let maelstrom::ClusterSpec { nodes: _, seed: _, latency: _, loss_ppm: _, messages: _, shown: _ } = it; }
fn _1341(it: &maelstrom::ErrorReply) { match it { maelstrom::ErrorReply { code, text, .. } => typed!(code: i64, text: Option<String>) } }
fn _1342(it: &maelstrom::ErrorReply) { let maelstrom::ErrorReply { code: _, text: _ } = it; }
fn _1343(it: &maelstrom::Latency) { match it { maelstrom::Latency { mean_ms, dist, .. } => typed!(mean_ms: u64, dist: maelstrom::LatencyDist) } }
fn _1344(it: &maelstrom::Latency) { let maelstrom::Latency { mean_ms: _, dist: _ } = it; }
numbered!(maelstrom::LatencyDist: Constant = 0, Uniform = 1, Exponential = 2);
fn _1346(it: &maelstrom::LatencyDist) { use maelstrom::LatencyDist as It; let (It::Constant | It::Uniform | It::Exponential) = it; }
fn _1347(it: &maelstrom::MaelstromOptions) { match it { maelstrom::MaelstromOptions { args, loss_ppm, topology, consistency_models, availability, max_txn_length, max_writes_per_key, settle_ms, init_limit_ms, partitions, log_stderr, log_net_send, log_net_recv, latency, .. } => typed!(args: Vec<String>, loss_ppm: u32, topology: maelstrom::Topology, consistency_models: Vec<String>, availability: Option<maelstrom::Availability>, max_txn_length: u64, max_writes_per_key: u64, settle_ms: u64, init_limit_ms: u64, partitions: maelstrom::Partitions, log_stderr: bool, log_net_send: bool, log_net_recv: bool, latency: maelstrom::Latency) } }
fn _1348(it: &maelstrom::MaelstromOptions) { let maelstrom::MaelstromOptions { args: _, loss_ppm: _, topology: _, consistency_models: _, availability: _, max_txn_length: _, max_writes_per_key: _, settle_ms: _, init_limit_ms: _, partitions: _, log_stderr: _, log_net_send: _, log_net_recv: _, latency: _ } = it; }
fn _1349(it: &maelstrom::Malformed) { use maelstrom::Malformed as It; match it { It::NotJson { 0: _0, .. } => typed!(_0: String), It::Field { field, expected, .. } => typed!(field: &'static str, expected: &'static str), _ => {} } }
fn _1350(it: &maelstrom::Malformed) { use maelstrom::Malformed as It; let (It::NotJson(_) | It::Field { field: _, expected: _ }) = it; }
fn _1351(it: &maelstrom::Message) { match it { maelstrom::Message { id, sender, src, dest, body, .. } => typed!(id: u64, sender: faults::Name, src: faults::Name, dest: faults::Name, body: maelstrom::Body) } }
fn _1352(it: &maelstrom::Message) { let maelstrom::Message { id: _, sender: _, src: _, dest: _, body: _ } = it; }
const _: u64 = maelstrom::NODES_MAX;
fn _1354(it: &maelstrom::NodesSpec) { match it { maelstrom::NodesSpec { names, program, args, logs, show, init_limit_ms, .. } => typed!(names: Vec<faults::Name>, program: PathBuf, args: Vec<std::ffi::OsString>, logs: PathBuf, show: Option<maelstrom::Print>, init_limit_ms: u64) } }
fn _1355(it: &maelstrom::NodesSpec) { let maelstrom::NodesSpec { names: _, program: _, args: _, logs: _, show: _, init_limit_ms: _ } = it; }
fn _1356(it: &maelstrom::OpenError) { use maelstrom::OpenError as It; match it { It::Journal { path, error, .. } => typed!(path: PathBuf, error: std::io::Error), It::Thread { 0: _0, .. } => typed!(_0: std::io::Error), It::Start { 0: _0, .. } => typed!(_0: maelstrom::StartError), _ => {} } }
fn _1357(it: &maelstrom::OpenError) { use maelstrom::OpenError as It; let (It::Journal { path: _, error: _ } | It::Thread(_) | It::Start(_)) = it; }
numbered!(maelstrom::Partitions: BothWays = 0, OneWay = 1, Mixed = 2);
fn _1359(it: &maelstrom::Partitions) { use maelstrom::Partitions as It; let (It::BothWays | It::OneWay | It::Mixed) = it; }
const _: [&str; 4] = maelstrom::SERVICES;
fn _1361(it: &maelstrom::Shown) { match it { maelstrom::Shown { sent, received, .. } => typed!(sent: Option<maelstrom::Print>, received: Option<maelstrom::Print>) } }
fn _1362(it: &maelstrom::Shown) { let maelstrom::Shown { sent: _, received: _ } = it; }
fn _1363(it: &maelstrom::StartError) { use maelstrom::StartError as It; match it { It::Cluster { 0: _0, .. } => typed!(_0: cluster::ClusterError), It::Log { path, error, .. } => typed!(path: PathBuf, error: std::io::Error), It::Thread { 0: _0, .. } => typed!(_0: std::io::Error), _ => {} } }
fn _1364(it: &maelstrom::StartError) { use maelstrom::StartError as It; let (It::Cluster(_) | It::Log { path: _, error: _ } | It::Thread(_)) = it; }
numbered!(maelstrom::Topology: Line = 0, Grid = 1, Tree2 = 2, Tree3 = 3, Tree4 = 4, Total = 5);
fn _1366(it: &maelstrom::Topology) { use maelstrom::Topology as It; let (It::Line | It::Grid | It::Tree2 | It::Tree3 | It::Tree4 | It::Total) = it; }
const _: fn(&str) -> Option<u32> = maelstrom::fraction_ppm;
use maelstrom::workloads as _;
const _: [&dyn maelstrom::workloads::Workload; 10] = maelstrom::workloads::ALL;
fn _1370(it: &maelstrom::workloads::Completion) { match it { maelstrom::workloads::Completion { outcome, value, error, .. } => typed!(outcome: histories::Outcome, value: histories::Value, error: Option<Arc<str>>) } }
fn _1371(it: &maelstrom::workloads::Completion) { let maelstrom::workloads::Completion { outcome: _, value: _, error: _ } = it; }
fn _1372<Me: maelstrom::workloads::Generator>(it: Me) -> impl Send { it }
fn _1373(_: &dyn maelstrom::workloads::Generator) {  }
fn _1374<Me: maelstrom::workloads::Generator>() -> fn(&mut Me) -> workloads::Invocation { <Me as maelstrom::workloads::Generator>::next }
fn _1375<Me: maelstrom::workloads::Generator>() -> fn(&mut Me) -> Option<workloads::Invocation> { <Me as maelstrom::workloads::Generator>::next_final }
fn _1376<Me: maelstrom::workloads::Generator>() -> fn(&mut Me, &workloads::Invocation, &maelstrom::workloads::Completion) { <Me as maelstrom::workloads::Generator>::observe }
fn _1377() { struct Mine<Me>(Me); impl<Me> maelstrom::workloads::Generator for Mine<Me> where Self: Send { fn next(self: &mut Self) -> workloads::Invocation { panic!() } } }
fn _1378(it: &maelstrom::workloads::Shared) { match it { maelstrom::workloads::Shared { seed, clients, nodes, options, .. } => typed!(seed: u64, clients: u32, nodes: Vec<faults::Name>, options: maelstrom::MaelstromOptions) } }
fn _1379<Me: maelstrom::workloads::Workload>(it: Me) -> impl Sync + Debug { it }
fn _1380(_: &dyn maelstrom::workloads::Workload) {  }
fn _1381<Me: maelstrom::workloads::Workload>() -> fn(&Me) -> &'static str { <Me as maelstrom::workloads::Workload>::name }
fn _1382<Me: maelstrom::workloads::Workload>() -> fn(&Me) -> Option<&'static str> { <Me as maelstrom::workloads::Workload>::model }
fn _1383<Me: maelstrom::workloads::Workload>() -> fn(&Me) -> &'static [&'static str] { <Me as maelstrom::workloads::Workload>::checks }
fn _1384<Me: maelstrom::workloads::Workload>() -> fn(&Me) -> u64 { <Me as maelstrom::workloads::Workload>::keys }
fn _1385<Me: maelstrom::workloads::Workload>() -> fn(&Me) -> bool { <Me as maelstrom::workloads::Workload>::settles }
fn _1386<Me: maelstrom::workloads::Workload>() -> fn(&Me, &maelstrom::workloads::Shared, &mut maelstrom::Client) -> Result<(), String> { <Me as maelstrom::workloads::Workload>::prepare }
fn _1387<Me: maelstrom::workloads::Workload>() -> fn(&Me, &Arc<maelstrom::workloads::Shared>, u32) -> Box<dyn maelstrom::workloads::Generator> { <Me as maelstrom::workloads::Workload>::generator }
fn _1388<Me: maelstrom::workloads::Workload>() -> fn(&Me, &maelstrom::workloads::Shared, u32) -> Vec<workloads::Invocation> { <Me as maelstrom::workloads::Workload>::final_operations }
fn _1389<Me: maelstrom::workloads::Workload>() -> fn(&Me, &mut maelstrom::workloads::Session, &workloads::Invocation) -> Result<maelstrom::workloads::Completion, String> { <Me as maelstrom::workloads::Workload>::invoke }
fn _1390() { struct Mine<Me>(Me); impl<Me> maelstrom::workloads::Workload for Mine<Me> where Self: Sync + Debug { fn name(self: &Self) -> &'static str { panic!() } fn generator(self: &Self, _: &Arc<maelstrom::workloads::Shared>, _: u32) -> Box<dyn maelstrom::workloads::Generator> { panic!() } fn final_operations(self: &Self, _: &maelstrom::workloads::Shared, _: u32) -> Vec<workloads::Invocation> { panic!() } fn invoke(self: &Self, _: &mut maelstrom::workloads::Session, _: &workloads::Invocation) -> Result<maelstrom::workloads::Completion, String> { panic!() } } }
const _: fn(&str) -> Option<&'static dyn maelstrom::workloads::Workload> = maelstrom::workloads::by_name;
const _: fn(&maelstrom::Body) -> Option<maelstrom::ErrorReply> = <maelstrom::ErrorReply>::of;
const _: fn(&maelstrom::Challenge, &[faults::Name], maelstrom::Topology, &mut maelstrom::Client) -> Result<(), String> = <maelstrom::Challenge>::introduce;
const _: fn(&maelstrom::Cluster) -> Result<(), cluster::ClusterError> = <maelstrom::Cluster>::stop;
const _: fn(&maelstrom::ErrorReply) -> bool = <maelstrom::ErrorReply>::is_definite;
const _: fn(&maelstrom::MaelstromOptions) -> workloads::TransactionOptions = <maelstrom::MaelstromOptions>::transactions;
const _: fn(&maelstrom::Message) -> Option<i64> = <maelstrom::Message>::in_reply_to;
const _: fn(&maelstrom::Message) -> Option<i64> = <maelstrom::Message>::msg_id;
const _: fn(&maelstrom::Message) -> String = <maelstrom::Message>::to_line;
const _: fn(&maelstrom::Message) -> bool = <maelstrom::Message>::is_of_client;
const _: fn(&maelstrom::Net) -> maelstrom::Client = <maelstrom::Client>::new;
const _: fn(&maelstrom::Net, &'static maelstrom::Challenge, faults::Name, u64) -> maelstrom::NodeClient = <maelstrom::NodeClient>::new;
const _: fn(&maelstrom::Net, String) = <maelstrom::Net>::fail;
const _: fn(&maelstrom::Net, faults::Name, u64) -> maelstrom::workloads::Session = <maelstrom::workloads::Session>::new;
const _: fn(&maelstrom::Net, std::time::Instant) = <maelstrom::Net>::begin;
const _: fn(&maelstrom::Net, u64) -> histories::Value = <maelstrom::Net>::stats;
const _: fn(&maelstrom::Nodes) -> Result<(), String> = <maelstrom::Nodes>::await_inits;
const _: fn(&maelstrom::Nodes) -> Result<(), String> = <maelstrom::Nodes>::start_all;
const _: fn(&mut maelstrom::Client, &faults::Name, &str, serde_json::Value, u64) -> Result<maelstrom::Body, maelstrom::CallError> = <maelstrom::Client>::call;
const _: fn(&str) -> Option<&'static maelstrom::Challenge> = <maelstrom::Challenge>::by_name;
const _: fn(&str) -> Result<maelstrom::Message, maelstrom::Malformed> = <maelstrom::Message>::parse;
const _: fn(faults::Name, faults::Name, maelstrom::Body) -> maelstrom::Message = <maelstrom::Message>::new;
const _: fn(maelstrom::ClusterSpec, std::time::Instant) -> Result<maelstrom::Cluster, maelstrom::OpenError> = <maelstrom::Cluster>::open;
const _: fn(maelstrom::Topology, &[faults::Name]) -> Vec<(faults::Name, Vec<faults::Name>)> = <maelstrom::Topology>::neighbours;
const _: fn(u64, u32, Vec<faults::Name>, maelstrom::MaelstromOptions, [u64; 2]) -> maelstrom::workloads::Shared = <maelstrom::workloads::Shared>::new;
const _: for<'s> fn(&'s maelstrom::Client) -> &'s faults::Name = <maelstrom::Client>::name;
const _: for<'s> fn(&'s maelstrom::Cluster) -> &'s maelstrom::Net = <maelstrom::Cluster>::net;
const _: for<'s> fn(&'s maelstrom::Cluster) -> &'s maelstrom::Nodes = <maelstrom::Cluster>::nodes;
const _: for<'s> fn(&'s maelstrom::Message) -> &'s str = <maelstrom::Message>::kind;
const _: for<'s> fn(&'s maelstrom::Net) -> Option<&'s str> = <maelstrom::Net>::failure;
const _: for<'s> fn(&'s maelstrom::Nodes) -> &'s [faults::Name] = <maelstrom::Nodes>::names;
const _: for<'s> fn(&'s maelstrom::workloads::Session) -> &'s faults::Name = <maelstrom::workloads::Session>::node;
fn _1423(a0: impl Fn(&str) + Send + Sync + 'static) -> maelstrom::Print { <maelstrom::Print>::new(a0) }
fn _1424(it: String) -> impl From<maelstrom::Availability> { it }
fn _1425(it: maelstrom::Availability) -> impl Clone + Copy + Debug + Display + Eq + Ord + PartialEq + PartialOrd + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _1426(it: maelstrom::CallError) -> impl Clone + Debug + Display + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + std::error::Error { it }
fn _1427(it: maelstrom::Challenge) -> impl Debug + Send + Sync + Unpin + maelstrom::workloads::Workload + workloads::Workload { it }
fn _1428(it: maelstrom::Client) -> impl Drop + RefUnwindSafe + Send + Unpin + UnwindSafe { it }
fn _1429(it: maelstrom::Cluster) -> impl Drop + Send + Sync + Unpin + faults::Network + faults::Target { it }
fn _1430(it: maelstrom::ClusterSpec) -> impl Clone + Debug + Send + Sync + Unpin { it }
fn _1431(it: maelstrom::ErrorReply) -> impl Clone + Debug + Display + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe { it }
fn _1432(it: maelstrom::Latency) -> impl Clone + Copy + Debug + Default + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _1433(it: maelstrom::LatencyDist) -> impl Clone + Copy + Debug + Default + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _1434(it: maelstrom::MaelstromOptions) -> impl Clone + Debug + Default + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _1435(it: maelstrom::Malformed) -> impl Clone + Debug + Display + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + std::error::Error { it }
fn _1436(it: maelstrom::Message) -> impl Clone + Debug + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe { it }
fn _1437(it: maelstrom::Net) -> impl Clone + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe { it }
fn _1438(it: maelstrom::NodeClient) -> impl Send + Unpin + workloads::Client { it }
fn _1439(it: maelstrom::Nodes) -> impl Send + Sync + Unpin { it }
fn _1440(it: maelstrom::NodesSpec) -> impl Clone + Debug + Send + Sync + Unpin { it }
fn _1441(it: maelstrom::OpenError) -> impl Debug + Display + From<maelstrom::StartError> + Send + Sync + Unpin + std::error::Error { it }
fn _1442(it: maelstrom::Partitions) -> impl Clone + Copy + Debug + Default + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _1443(it: maelstrom::Print) -> impl Clone + Debug + Send + Sync + Unpin { it }
fn _1444(it: maelstrom::Shown) -> impl Clone + Debug + Default + Send + Sync + Unpin { it }
fn _1445(it: maelstrom::StartError) -> impl Debug + Display + From<cluster::ClusterError> + Send + Sync + Unpin + std::error::Error { it }
fn _1446(it: maelstrom::Topology) -> impl Clone + Copy + Debug + Default + Display + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _1447(it: maelstrom::workloads::Completion) -> impl Clone + Debug + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe { it }
fn _1448(it: maelstrom::workloads::Session) -> impl RefUnwindSafe + Send + Unpin + UnwindSafe { it }
fn _1449(it: maelstrom::workloads::Shared) -> impl Debug + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe { it }
fn _1450<'de>(it: maelstrom::Availability) -> impl serde::de::Deserialize<'de> { it }
fn _1451<'de>(it: maelstrom::Latency) -> impl serde::de::Deserialize<'de> where maelstrom::Latency: Default { it }
fn _1452<'de>(it: maelstrom::LatencyDist) -> impl serde::de::Deserialize<'de> { it }
fn _1453<'de>(it: maelstrom::MaelstromOptions) -> impl serde::de::Deserialize<'de> where maelstrom::MaelstromOptions: Default { it }
fn _1454<'de>(it: maelstrom::Partitions) -> impl serde::de::Deserialize<'de> { it }
fn _1455<'de>(it: maelstrom::Topology) -> impl serde::de::Deserialize<'de> { it }
fn _1456<T>(a0: &faults::Name, a1: &maelstrom::Body, a2: &str, a3: &str, a4: impl FnOnce(&serde_json::Value) -> Option<T>) -> Result<T, maelstrom::CallError> { <maelstrom::Client>::field::<T>(a0, a1, a2, a3, a4) }
numbered!(raft_kv::Bug: ForgetVote = 0, ForgetTerm = 1, VoteWithoutLogCheck = 2, VoteLogLengthOnly = 3, QuorumMinusOne = 4, CountVoteTwice = 5, FixedElectionTimeout = 6, VoteWhileLed = 7, CommitOldTerm = 8, AckBeforeCommit = 9, ApplyBeforeCommit = 10, CommitPastMatch = 11, NoPrevTermCheck = 12, TruncateAlways = 13, KeepConflict = 14, DuplicateAppend = 15, MatchFromReplyOrder = 16, HeartbeatCountsAsMatch = 17, DeposedLeaderAppends = 18, SkipFsync = 19, FsyncAfterReply = 20, IgnoreFsyncError = 21, RenameWithoutDirSync = 22, TornAccepted = 23, IgnoreCrc = 24, TruncateOnBadCrc = 25, SnapshotForgetsSessions = 26, SnapshotWithoutTerm = 27, InstallRollsBack = 28, ReplayAfterSnapshot = 29, SkipAfterSnapshot = 30, StaleRead = 31, FollowerRead = 32, ReadBeforeNoop = 33, ReadBeforeApply = 34, LeaseTooLong = 35, LeaseByWallClock = 36, LeaseSurvivesPause = 37, LeaseCountsLearners = 38, ApplyTwiceOnRetry = 39, SessionExpiryByLocalClock = 40, CasAtPropose = 41, LastWriteWinsClock = 42, NonVoterCounted = 43, ChangeWithoutNoop = 44, OverlappingChanges = 45, RemovedLeaderCountsItself = 46, SnapshotBeforeApply = 47, PositionOfBatch = 48, PositionInOwnTerm = 49, PositionOfKey = 50, WriteSkew = 51, LostUpdate = 52, FracturedRead = 53, AbortedRead = 54, StaleSnapshot = 55);
fn _1458(it: &raft_kv::Bug) { use raft_kv::Bug as It; let (It::ForgetVote | It::ForgetTerm | It::VoteWithoutLogCheck | It::VoteLogLengthOnly | It::QuorumMinusOne | It::CountVoteTwice | It::FixedElectionTimeout | It::VoteWhileLed | It::CommitOldTerm | It::AckBeforeCommit | It::ApplyBeforeCommit | It::CommitPastMatch | It::NoPrevTermCheck | It::TruncateAlways | It::KeepConflict | It::DuplicateAppend | It::MatchFromReplyOrder | It::HeartbeatCountsAsMatch | It::DeposedLeaderAppends | It::SkipFsync | It::FsyncAfterReply | It::IgnoreFsyncError | It::RenameWithoutDirSync | It::TornAccepted | It::IgnoreCrc | It::TruncateOnBadCrc | It::SnapshotForgetsSessions | It::SnapshotWithoutTerm | It::InstallRollsBack | It::ReplayAfterSnapshot | It::SkipAfterSnapshot | It::StaleRead | It::FollowerRead | It::ReadBeforeNoop | It::ReadBeforeApply | It::LeaseTooLong | It::LeaseByWallClock | It::LeaseSurvivesPause | It::LeaseCountsLearners | It::ApplyTwiceOnRetry | It::SessionExpiryByLocalClock | It::CasAtPropose | It::LastWriteWinsClock | It::NonVoterCounted | It::ChangeWithoutNoop | It::OverlappingChanges | It::RemovedLeaderCountsItself | It::SnapshotBeforeApply | It::PositionOfBatch | It::PositionInOwnTerm | It::PositionOfKey | It::WriteSkew | It::LostUpdate | It::FracturedRead | It::AbortedRead | It::StaleSnapshot) = it; }
fn _1459(it: raft_kv::bugs::Bug) -> raft_kv::Bug { it }
fn _1460(it: raft_kv::bugs::Bugs) -> raft_kv::Bugs { it }
numbered!(raft_kv::Property: ElectionSafety = 0, LogMatching = 1, LeaderCompleteness = 2, StateMachineSafety = 3, Determinism = 4, Linearizability = 5, Liveness = 6, StrictSerializability = 7);
fn _1462(it: &raft_kv::Property) { use raft_kv::Property as It; let (It::ElectionSafety | It::LogMatching | It::LeaderCompleteness | It::StateMachineSafety | It::Determinism | It::Linearizability | It::Liveness | It::StrictSerializability) = it; }
fn _1463(it: raft_kv::bugs::Property) -> raft_kv::Property { it }
fn _1464(it: &raft_kv::Recipe) { match it { raft_kv::Recipe { options, schedule, .. } => typed!(options: &'static str, schedule: &'static str) } }
fn _1465(it: &raft_kv::Recipe) { let raft_kv::Recipe { options: _, schedule: _ } = it; }
fn _1466(it: raft_kv::bugs::Recipe) -> raft_kv::Recipe { it }
fn _1467(it: &raft_kv::UnknownBug) { match it { raft_kv::UnknownBug { name, nearest, .. } => typed!(name: String, nearest: raft_kv::Bug) } }
fn _1468(it: &raft_kv::UnknownBug) { let raft_kv::UnknownBug { name: _, nearest: _ } = it; }
fn _1469(it: raft_kv::bugs::UnknownBug) -> raft_kv::UnknownBug { it }
use raft_kv::bugs as _;
use raft_kv::cli as _;
const _: fn(&BTreeMap<String, String>) -> Result<(), String> = raft_kv::cli::check_options;
const _: fn() -> String = raft_kv::cli::list_bugs;
const _: fn(raft_kv::cli::Args) -> std::process::ExitCode = raft_kv::cli::run;
use raft_kv::kv as _;
fn _1476(it: &raft_kv::kv::Command) { use raft_kv::kv::Command as It; match it { It::Put { key, value, .. } => typed!(key: String, value: String), It::Append { key, value, .. } => typed!(key: String, value: String), It::Cas { key, old, new, .. } => typed!(key: String, old: Option<String>, new: String), It::Delete { key, .. } => typed!(key: String), It::Commit { 0: _0, .. } => typed!(_0: raft_kv::kv::Transaction), _ => {} } }
fn _1477(it: &raft_kv::kv::Command) { use raft_kv::kv::Command as It; let (It::Put { key: _, value: _ } | It::Append { key: _, value: _ } | It::Cas { key: _, old: _, new: _ } | It::Delete { key: _ } | It::Commit(_)) = it; }
fn _1478(it: &raft_kv::kv::Outcome) { use raft_kv::kv::Outcome as It; match it { It::Done => {}, It::Swapped { 0: _0, .. } => typed!(_0: bool), It::Existed { 0: _0, .. } => typed!(_0: bool), It::Superseded => {}, It::Aborted => {}, _ => {} } }
fn _1479(it: &raft_kv::kv::Outcome) { use raft_kv::kv::Outcome as It; let (It::Done | It::Swapped(_) | It::Existed(_) | It::Superseded | It::Aborted) = it; }
fn _1480(it: &raft_kv::kv::Place) { match it { raft_kv::kv::Place { index, time_ms, .. } => typed!(index: u64, time_ms: u64) } }
fn _1481(it: &raft_kv::kv::Place) { let raft_kv::kv::Place { index: _, time_ms: _ } = it; }
fn _1482(it: &raft_kv::kv::Request) { match it { raft_kv::kv::Request { session, command, .. } => typed!(session: Option<raft_kv::kv::RequestNumber>, command: raft_kv::kv::Command) } }
fn _1483(it: &raft_kv::kv::Request) { let raft_kv::kv::Request { session: _, command: _ } = it; }
fn _1484(it: &raft_kv::kv::RequestNumber) { match it { raft_kv::kv::RequestNumber { session, number, .. } => typed!(session: u64, number: u64) } }
fn _1485(it: &raft_kv::kv::RequestNumber) { let raft_kv::kv::RequestNumber { session: _, number: _ } = it; }
const _: usize = raft_kv::kv::SESSIONS_MAX;
const _: u64 = raft_kv::kv::SESSION_EXPIRES_MS;
fn _1488(it: &raft_kv::kv::Step) { use raft_kv::kv::Step as It; match it { It::Get { 0: _0, .. } => typed!(_0: String), It::Put { 0: _0, 1: _1, .. } => typed!(_0: String, _1: String), It::Append { 0: _0, 1: _1, .. } => typed!(_0: String, _1: String), _ => {} } }
fn _1489(it: &raft_kv::kv::Step) { use raft_kv::kv::Step as It; let (It::Get(_) | It::Put(_, _) | It::Append(_, _)) = it; }
fn _1490(it: &raft_kv::kv::Touched) { match it { raft_kv::kv::Touched { key, found, written, .. } => typed!(key: String, found: Option<String>, written: Option<String>) } }
fn _1491(it: &raft_kv::kv::Touched) { let raft_kv::kv::Touched { key: _, found: _, written: _ } = it; }
fn _1492(it: &raft_kv::kv::Transaction) { match it { raft_kv::kv::Transaction { keys, reads, .. } => typed!(keys: Vec<raft_kv::kv::Touched>, reads: Vec<Option<String>>) } }
fn _1493(it: &raft_kv::kv::Transaction) { let raft_kv::kv::Transaction { keys: _, reads: _ } = it; }
use raft_kv::raft as _;
fn _1495(it: &raft_kv::raft::Actions) { match it { raft_kv::raft::Actions { early, writes, messages, notes, .. } => typed!(early: Vec<raft_kv::raft::Message>, writes: Vec<raft_kv::raft::Write>, messages: Vec<raft_kv::raft::Message>, notes: Vec<String>) } }
fn _1496(it: &raft_kv::raft::Actions) { let raft_kv::raft::Actions { early: _, writes: _, messages: _, notes: _ } = it; }
fn _1497(it: &raft_kv::raft::Body) { use raft_kv::raft::Body as It; match it { It::PreVote { proposed, last, .. } => typed!(proposed: u64, last: (u64, u64)), It::PreVoteReply { proposed, granted, .. } => typed!(proposed: u64, granted: bool), It::Vote { last, .. } => typed!(last: (u64, u64)), It::VoteReply { granted, .. } => typed!(granted: bool), It::Append { previous, entries, commit, round, .. } => typed!(previous: (u64, u64), entries: Vec<Arc<raft_kv::raft::Entry>>, commit: u64, round: u64), It::AppendReply { result, round, .. } => typed!(result: Result<u64, raft_kv::raft::Mismatch>, round: u64), It::Install { last, offset, total, bytes, round, .. } => typed!(last: (u64, u64), offset: u64, total: u64, bytes: Vec<u8>, round: u64), It::InstallReply { index, received, round, .. } => typed!(index: u64, received: Option<u64>, round: u64), _ => {} } }
fn _1498(it: &raft_kv::raft::Body) { use raft_kv::raft::Body as It; let (It::PreVote { proposed: _, last: _ } | It::PreVoteReply { proposed: _, granted: _ } | It::Vote { last: _ } | It::VoteReply { granted: _ } | It::Append { previous: _, entries: _, commit: _, round: _ } | It::AppendReply { result: _, round: _ } | It::Install { last: _, offset: _, total: _, bytes: _, round: _ } | It::InstallReply { index: _, received: _, round: _ }) = it; }
numbered!(raft_kv::raft::ChangeRefused: NotLeader = 0, TooEarly = 1, UnderWay = 2, LastMember = 3);
fn _1500(it: &raft_kv::raft::ChangeRefused) { use raft_kv::raft::ChangeRefused as It; let (It::NotLeader | It::TooEarly | It::UnderWay | It::LastMember) = it; }
fn _1501(it: &raft_kv::raft::Config) { match it { raft_kv::raft::Config { name, heartbeat_ms, election_ms, message_bytes, reads, bugs, seed, .. } => typed!(name: raft_kv::raft::Name, heartbeat_ms: u64, election_ms: u64, message_bytes: usize, reads: raft_kv::raft::Reads, bugs: raft_kv::Bugs, seed: u64) } }
fn _1502(it: &raft_kv::raft::Config) { let raft_kv::raft::Config { name: _, heartbeat_ms: _, election_ms: _, message_bytes: _, reads: _, bugs: _, seed: _ } = it; }
fn _1503(it: &raft_kv::raft::Entry) { match it { raft_kv::raft::Entry { index, term, time_ms, payload, .. } => typed!(index: u64, term: u64, time_ms: u64, payload: raft_kv::raft::Payload) } }
fn _1504(it: &raft_kv::raft::Entry) { let raft_kv::raft::Entry { index: _, term: _, time_ms: _, payload: _ } = it; }
fn _1505(it: &raft_kv::raft::HardState) { match it { raft_kv::raft::HardState { term, vote, .. } => typed!(term: u64, vote: Option<raft_kv::raft::Name>) } }
fn _1506(it: &raft_kv::raft::HardState) { let raft_kv::raft::HardState { term: _, vote: _ } = it; }
fn _1507(it: &raft_kv::raft::LogImage) { match it { raft_kv::raft::LogImage { hard_state, start, members, entries, .. } => typed!(hard_state: raft_kv::raft::HardState, start: (u64, u64), members: raft_kv::raft::Members, entries: Vec<Arc<raft_kv::raft::Entry>>) } }
fn _1508(it: &raft_kv::raft::LogImage) { let raft_kv::raft::LogImage { hard_state: _, start: _, members: _, entries: _ } = it; }
fn _1509(it: &raft_kv::raft::Member) { match it { raft_kv::raft::Member { address, learner, .. } => typed!(address: std::net::IpAddr, learner: bool) } }
fn _1510(it: &raft_kv::raft::Member) { let raft_kv::raft::Member { address: _, learner: _ } = it; }
fn _1511(it: &raft_kv::raft::MemberChange) { use raft_kv::raft::MemberChange as It; match it { It::Add { 0: _0, 1: _1, .. } => typed!(_0: raft_kv::raft::Name, _1: std::net::IpAddr), It::AddLearner { 0: _0, 1: _1, .. } => typed!(_0: raft_kv::raft::Name, _1: std::net::IpAddr), It::Remove { 0: _0, .. } => typed!(_0: raft_kv::raft::Name), _ => {} } }
fn _1512(it: &raft_kv::raft::MemberChange) { use raft_kv::raft::MemberChange as It; let (It::Add(_, _) | It::AddLearner(_, _) | It::Remove(_)) = it; }
fn _1513(it: raft_kv::raft::Members) -> BTreeMap<raft_kv::raft::Name, raft_kv::raft::Member> { it }
fn _1514(it: &raft_kv::raft::Message) { match it { raft_kv::raft::Message { from, to, term, body, .. } => typed!(from: raft_kv::raft::Name, to: raft_kv::raft::Name, term: u64, body: raft_kv::raft::Body) } }
fn _1515(it: &raft_kv::raft::Message) { let raft_kv::raft::Message { from: _, to: _, term: _, body: _ } = it; }
fn _1516(it: &raft_kv::raft::Mismatch) { match it { raft_kv::raft::Mismatch { refused, retry_from, .. } => typed!(refused: u64, retry_from: u64) } }
fn _1517(it: &raft_kv::raft::Mismatch) { let raft_kv::raft::Mismatch { refused: _, retry_from: _ } = it; }
fn _1518(it: raft_kv::raft::Name) -> Arc<str> { it }
fn _1519(it: &raft_kv::raft::NotLeader) { match it { raft_kv::raft::NotLeader => {} } }
fn _1520(it: &raft_kv::raft::NotLeader) { let raft_kv::raft::NotLeader = it; }
fn _1521(it: &raft_kv::raft::Payload) { use raft_kv::raft::Payload as It; match it { It::Noop => {}, It::Request { 0: _0, .. } => typed!(_0: raft_kv::kv::Request), It::Members { 0: _0, .. } => typed!(_0: raft_kv::raft::Members), _ => {} } }
fn _1522(it: &raft_kv::raft::Payload) { use raft_kv::raft::Payload as It; let (It::Noop | It::Request(_) | It::Members(_)) = it; }
numbered!(raft_kv::raft::Reads: ReadIndex = 0, Lease = 1);
fn _1524(it: &raft_kv::raft::Reads) { use raft_kv::raft::Reads as It; let (It::ReadIndex | It::Lease) = it; }
fn _1525(it: &raft_kv::raft::Recovered) { match it { raft_kv::raft::Recovered { log, snapshot, .. } => typed!(log: raft_kv::raft::LogImage, snapshot: Option<Arc<raft_kv::raft::Snapshot>>) } }
fn _1526(it: &raft_kv::raft::Recovered) { let raft_kv::raft::Recovered { log: _, snapshot: _ } = it; }
numbered!(raft_kv::raft::Role: Follower = 0, PreCandidate = 1, Candidate = 2, Leader = 3);
fn _1528(it: &raft_kv::raft::Role) { use raft_kv::raft::Role as It; let (It::Follower | It::PreCandidate | It::Candidate | It::Leader) = it; }
fn _1529(it: &raft_kv::raft::Snapshot) { match it { raft_kv::raft::Snapshot { index, term, time_ms, members, data, .. } => typed!(index: u64, term: u64, time_ms: u64, members: raft_kv::raft::Members, data: Vec<u8>) } }
fn _1530(it: &raft_kv::raft::Snapshot) { let raft_kv::raft::Snapshot { index: _, term: _, time_ms: _, members: _, data: _ } = it; }
const _: u64 = raft_kv::raft::TICK_MS;
fn _1532(it: &raft_kv::raft::Time) { match it { raft_kv::raft::Time { ms, wall_ms, .. } => typed!(ms: u64, wall_ms: u64) } }
fn _1533(it: &raft_kv::raft::Time) { let raft_kv::raft::Time { ms: _, wall_ms: _ } = it; }
fn _1534(it: &raft_kv::raft::Write) { use raft_kv::raft::Write as It; match it { It::HardState { 0: _0, .. } => typed!(_0: raft_kv::raft::HardState), It::Truncate { 0: _0, .. } => typed!(_0: u64), It::Append { 0: _0, .. } => typed!(_0: Vec<Arc<raft_kv::raft::Entry>>), It::Snapshot { 0: _0, 1: _1, .. } => typed!(_0: Arc<raft_kv::raft::Snapshot>, _1: raft_kv::raft::LogImage), _ => {} } }
fn _1535(it: &raft_kv::raft::Write) { use raft_kv::raft::Write as It; let (It::HardState(_) | It::Truncate(_) | It::Append(_) | It::Snapshot(_, _)) = it; }
use raft_kv::replica as _;
fn _1537(it: &raft_kv::replica::Answer) { use raft_kv::replica::Answer as It; match it { It::Value { 0: _0, .. } => typed!(_0: Option<String>), It::Outcome { 0: _0, .. } => typed!(_0: raft_kv::kv::Outcome), It::MembersChanged => {}, It::NotLeader { 0: _0, .. } => typed!(_0: Option<(raft_kv::raft::Name, std::net::IpAddr)>), It::Refused { 0: _0, .. } => typed!(_0: raft_kv::raft::ChangeRefused), It::Unknown => {}, It::Committed { 0: _0, .. } => typed!(_0: Vec<Option<String>>), It::TooLarge => {}, _ => {} } }
fn _1538(it: &raft_kv::replica::Answer) { use raft_kv::replica::Answer as It; let (It::Value(_) | It::Outcome(_) | It::MembersChanged | It::NotLeader(_) | It::Refused(_) | It::Unknown | It::Committed(_) | It::TooLarge) = it; }
fn _1539(it: &raft_kv::replica::BadState) { match it { raft_kv::replica::BadState { index, cause, .. } => typed!(index: u64, cause: String) } }
fn _1540(it: &raft_kv::replica::BadState) { let raft_kv::replica::BadState { index: _, cause: _ } = it; }
fn _1541(it: &raft_kv::replica::Call) { use raft_kv::replica::Call as It; match it { It::Get { 0: _0, .. } => typed!(_0: String), It::Change { 0: _0, .. } => typed!(_0: raft_kv::kv::Request), It::ChangeMembers { 0: _0, .. } => typed!(_0: raft_kv::raft::MemberChange), It::Transact { 0: _0, 1: _1, .. } => typed!(_0: Vec<raft_kv::kv::Step>, _1: Option<raft_kv::kv::RequestNumber>), _ => {} } }
fn _1542(it: &raft_kv::replica::Call) { use raft_kv::replica::Call as It; let (It::Get(_) | It::Change(_) | It::ChangeMembers(_) | It::Transact(_, _)) = it; }
fn _1543(it: &raft_kv::replica::Indexes) { match it { raft_kv::replica::Indexes { change, applied, .. } => typed!(change: Option<u64>, applied: Option<u64>) } }
fn _1544(it: &raft_kv::replica::Indexes) { let raft_kv::replica::Indexes { change: _, applied: _ } = it; }
fn _1545(it: &raft_kv::replica::Output) { match it { raft_kv::replica::Output { actions, answers, applied, .. } => typed!(actions: raft_kv::raft::Actions, answers: Vec<(u64, raft_kv::replica::Answer)>, applied: Vec<Arc<raft_kv::raft::Entry>>) } }
fn _1546(it: &raft_kv::replica::Output) { let raft_kv::replica::Output { actions: _, answers: _, applied: _ } = it; }
use raft_kv::server as _;
fn _1548(it: &raft_kv::server::ServerError) { use raft_kv::server::ServerError as It; match it { It::NotInCluster { node, known, .. } => typed!(node: raft_kv::raft::Name, known: String), It::Listen { address, whom, cause, .. } => typed!(address: std::net::SocketAddr, whom: &'static str, cause: std::io::Error), It::Runtime { 0: _0, .. } => typed!(_0: std::io::Error), It::Storage { 0: _0, .. } => typed!(_0: raft_kv::storage::StorageError), It::State { 0: _0, .. } => typed!(_0: raft_kv::replica::BadState), _ => {} } }
fn _1549(it: &raft_kv::server::ServerError) { use raft_kv::server::ServerError as It; let (It::NotInCluster { node: _, known: _ } | It::Listen { address: _, whom: _, cause: _ } | It::Runtime(_) | It::Storage(_) | It::State(_)) = it; }
fn _1550(it: &raft_kv::server::Settings) { match it { raft_kv::server::Settings { node, cluster, join, client_port, peer_port, data, bugs, heartbeat_ms, election_ms, snapshot_entries, transport, reads, .. } => typed!(node: raft_kv::raft::Name, cluster: raft_kv::raft::Members, join: bool, client_port: u16, peer_port: u16, data: PathBuf, bugs: raft_kv::Bugs, heartbeat_ms: u64, election_ms: u64, snapshot_entries: u64, transport: raft_kv::transport::Kind, reads: raft_kv::raft::Reads) } }
fn _1551(it: &raft_kv::server::Settings) { let raft_kv::server::Settings { node: _, cluster: _, join: _, client_port: _, peer_port: _, data: _, bugs: _, heartbeat_ms: _, election_ms: _, snapshot_entries: _, transport: _, reads: _ } = it; }
fn _1552(a0: raft_kv::server::Settings, a1: impl FnMut(&str) + 'static) -> Result<std::convert::Infallible, raft_kv::server::ServerError> { raft_kv::server::serve(a0, a1) }
fn _1553(a0: raft_kv::storage::LogFormat, a1: raft_kv::server::Settings, a2: impl FnMut(&str) + 'static) -> Result<std::convert::Infallible, raft_kv::server::ServerError> { raft_kv::server::serve_as(a0, a1, a2) }
use raft_kv::storage as _;
fn _1555(_: &dyn raft_kv::storage::Files) {  }
fn _1556<Me: raft_kv::storage::Files>() -> fn(&Me, &str) -> PathBuf { <Me as raft_kv::storage::Files>::path }
fn _1557<Me: raft_kv::storage::Files>() -> fn(&mut Me, &str) -> std::io::Result<Option<Vec<u8>>> { <Me as raft_kv::storage::Files>::read }
fn _1558<Me: raft_kv::storage::Files>() -> fn(&mut Me, &str, &[u8]) -> std::io::Result<()> { <Me as raft_kv::storage::Files>::create }
fn _1559<Me: raft_kv::storage::Files>() -> fn(&mut Me, &str, &[u8]) -> std::io::Result<()> { <Me as raft_kv::storage::Files>::append }
fn _1560<Me: raft_kv::storage::Files>() -> fn(&mut Me, &str) -> std::io::Result<()> { <Me as raft_kv::storage::Files>::sync }
fn _1561<Me: raft_kv::storage::Files>() -> fn(&mut Me, &str, &str) -> std::io::Result<()> { <Me as raft_kv::storage::Files>::rename }
fn _1562<Me: raft_kv::storage::Files>() -> fn(&mut Me) -> std::io::Result<()> { <Me as raft_kv::storage::Files>::sync_folder }
fn _1563() { struct Mine<Me>(Me); impl<Me> raft_kv::storage::Files for Mine<Me> { fn path(self: &Self, _: &str) -> PathBuf { panic!() } fn read(self: &mut Self, _: &str) -> std::io::Result<Option<Vec<u8>>> { panic!() } fn create(self: &mut Self, _: &str, _: &[u8]) -> std::io::Result<()> { panic!() } fn append(self: &mut Self, _: &str, _: &[u8]) -> std::io::Result<()> { panic!() } fn sync(self: &mut Self, _: &str) -> std::io::Result<()> { panic!() } fn rename(self: &mut Self, _: &str, _: &str) -> std::io::Result<()> { panic!() } fn sync_folder(self: &mut Self) -> std::io::Result<()> { panic!() } } }
numbered!(raft_kv::storage::LogFormat: One = 0, Two = 1);
fn _1565(it: &raft_kv::storage::LogFormat) { use raft_kv::storage::LogFormat as It; let (It::One | It::Two) = it; }
fn _1566(it: &raft_kv::storage::StorageError) { use raft_kv::storage::StorageError as It; match it { It::Io { what, path, cause, .. } => typed!(what: &'static str, path: PathBuf, cause: std::io::Error), It::Damaged { path, offset, cause, .. } => typed!(path: PathBuf, offset: usize, cause: String), It::TooLarge { path, bytes, .. } => typed!(path: PathBuf, bytes: usize), _ => {} } }
fn _1567(it: &raft_kv::storage::StorageError) { use raft_kv::storage::StorageError as It; let (It::Io { what: _, path: _, cause: _ } | It::Damaged { path: _, offset: _, cause: _ } | It::TooLarge { path: _, bytes: _ }) = it; }
use raft_kv::transport as _;
numbered!(raft_kv::transport::Kind: Tcp = 0, Udp = 1);
fn _1570(it: &raft_kv::transport::Kind) { use raft_kv::transport::Kind as It; let (It::Tcp | It::Udp) = it; }
fn _1571(_: &dyn raft_kv::transport::Transport) {  }
fn _1572<Me: raft_kv::transport::Transport>() -> fn(&mut Me, std::net::SocketAddr, raft_kv::raft::Message) { <Me as raft_kv::transport::Transport>::send }
fn _1573() { struct Mine<Me>(Me); impl<Me> raft_kv::transport::Transport for Mine<Me> { fn send(self: &mut Self, _: std::net::SocketAddr, _: raft_kv::raft::Message) { panic!() } } }
const _: [raft_kv::Bug; 56] = <raft_kv::Bug>::ALL;
const _: fn(&Path) -> std::io::Result<raft_kv::storage::Folder> = <raft_kv::storage::Folder>::new;
const _: fn(&Path, &raft_kv::raft::Members, raft_kv::Bugs) -> Result<(raft_kv::storage::Storage, raft_kv::raft::Recovered), raft_kv::storage::StorageError> = <raft_kv::storage::Storage>::open;
const _: fn(&[u8]) -> Result<raft_kv::kv::Kv, postcard::Error> = <raft_kv::kv::Kv>::from_bytes;
const _: fn(&mut raft_kv::kv::Kv, raft_kv::kv::Place, &raft_kv::kv::Request, raft_kv::Bugs) -> raft_kv::kv::Outcome = <raft_kv::kv::Kv>::apply;
const _: fn(&mut raft_kv::raft::Chance) -> u64 = <raft_kv::raft::Chance>::next_u64;
const _: fn(&mut raft_kv::raft::Chance, u64) -> u64 = <raft_kv::raft::Chance>::below;
const _: fn(&mut raft_kv::raft::Log, Arc<raft_kv::raft::Entry>) = <raft_kv::raft::Log>::push;
const _: fn(&mut raft_kv::raft::Log, u64) = <raft_kv::raft::Log>::compact;
const _: fn(&mut raft_kv::raft::Log, u64) = <raft_kv::raft::Log>::truncate;
const _: fn(&mut raft_kv::raft::Raft) -> Option<Arc<raft_kv::raft::Entry>> = <raft_kv::raft::Raft>::next_committed;
const _: fn(&mut raft_kv::raft::Raft) -> Option<Arc<raft_kv::raft::Snapshot>> = <raft_kv::raft::Raft>::take_restored;
const _: fn(&mut raft_kv::raft::Raft) -> Vec<(u64, u64)> = <raft_kv::raft::Raft>::take_ready_reads;
const _: fn(&mut raft_kv::raft::Raft) -> raft_kv::raft::Actions = <raft_kv::raft::Raft>::take_actions;
const _: fn(&mut raft_kv::raft::Raft) = <raft_kv::raft::Raft>::flush;
const _: fn(&mut raft_kv::raft::Raft) = <raft_kv::raft::Raft>::persisted;
const _: fn(&mut raft_kv::raft::Raft, Vec<u8>, u64) = <raft_kv::raft::Raft>::compact;
const _: fn(&mut raft_kv::raft::Raft, raft_kv::raft::MemberChange) -> Result<Option<(u64, u64)>, raft_kv::raft::ChangeRefused> = <raft_kv::raft::Raft>::propose_change;
const _: fn(&mut raft_kv::raft::Raft, raft_kv::raft::Message) = <raft_kv::raft::Raft>::receive;
const _: fn(&mut raft_kv::raft::Raft, raft_kv::raft::Payload) -> Result<(u64, u64), raft_kv::raft::NotLeader> = <raft_kv::raft::Raft>::propose;
const _: fn(&mut raft_kv::raft::Raft, raft_kv::raft::Time) = <raft_kv::raft::Raft>::tick;
const _: fn(&mut raft_kv::raft::Raft, u64) -> Result<(), raft_kv::raft::NotLeader> = <raft_kv::raft::Raft>::read;
const _: fn(&mut raft_kv::replica::Replica) -> Result<(raft_kv::replica::Output, BTreeMap<u64, raft_kv::replica::Indexes>), raft_kv::replica::BadState> = <raft_kv::replica::Replica>::output_with_indexes;
const _: fn(&mut raft_kv::replica::Replica) -> Result<raft_kv::replica::Output, raft_kv::replica::BadState> = <raft_kv::replica::Replica>::output;
const _: fn(&mut raft_kv::replica::Replica) = <raft_kv::replica::Replica>::persisted;
const _: fn(&mut raft_kv::replica::Replica, raft_kv::raft::Message) = <raft_kv::replica::Replica>::receive;
const _: fn(&mut raft_kv::replica::Replica, raft_kv::raft::Time) = <raft_kv::replica::Replica>::tick;
const _: fn(&mut raft_kv::replica::Replica, u64, raft_kv::replica::Call) = <raft_kv::replica::Replica>::call;
const _: fn(&raft_kv::kv::Kv) -> Result<u64, postcard::Error> = <raft_kv::kv::Kv>::digest;
const _: fn(&raft_kv::kv::Kv, &raft_kv::kv::Request) -> Vec<Option<String>> = <raft_kv::kv::Kv>::reads;
const _: fn(&raft_kv::kv::Kv, &str) -> Option<u64> = <raft_kv::kv::Kv>::changed_at;
const _: fn(&raft_kv::kv::Kv, raft_kv::Bugs) -> Result<Vec<u8>, postcard::Error> = <raft_kv::kv::Kv>::to_bytes;
const _: fn(&raft_kv::kv::Kv, u64, &raft_kv::kv::Request) -> Option<u64> = <raft_kv::kv::Kv>::done_at;
const _: fn(&raft_kv::kv::Transaction) -> usize = <raft_kv::kv::Transaction>::bytes;
const _: fn(&raft_kv::raft::Actions) -> bool = <raft_kv::raft::Actions>::is_empty;
const _: fn(&raft_kv::raft::Log) -> (u64, u64) = <raft_kv::raft::Log>::last;
const _: fn(&raft_kv::raft::Log) -> (u64, u64) = <raft_kv::raft::Log>::start;
const _: fn(&raft_kv::raft::Log) -> Option<u64> = <raft_kv::raft::Log>::last_time_ms;
const _: fn(&raft_kv::raft::Log) -> u64 = <raft_kv::raft::Log>::last_index;
const _: fn(&raft_kv::raft::Log, u64) -> Option<u64> = <raft_kv::raft::Log>::term_at;
const _: fn(&raft_kv::raft::Log, u64) -> Vec<Arc<raft_kv::raft::Entry>> = <raft_kv::raft::Log>::tail;
const _: fn(&raft_kv::raft::Log, u64) -> u64 = <raft_kv::raft::Log>::first_of_term;
const _: fn(&raft_kv::raft::Log, u64, usize, usize) -> Vec<Arc<raft_kv::raft::Entry>> = <raft_kv::raft::Log>::slice;
const _: fn(&raft_kv::raft::Raft) -> raft_kv::raft::Role = <raft_kv::raft::Raft>::role;
const _: fn(&raft_kv::raft::Raft) -> u64 = <raft_kv::raft::Raft>::applied;
const _: fn(&raft_kv::raft::Raft) -> u64 = <raft_kv::raft::Raft>::commit;
const _: fn(&raft_kv::raft::Raft) -> u64 = <raft_kv::raft::Raft>::snapshot_index;
const _: fn(&raft_kv::raft::Raft) -> u64 = <raft_kv::raft::Raft>::term;
const _: fn(&raft_kv::replica::Call) -> bool = <raft_kv::replica::Call>::is_read;
const _: fn(&raft_kv::replica::Output) -> bool = <raft_kv::replica::Output>::is_empty;
const _: fn(&raft_kv::replica::Replica, &str) -> (raft_kv::replica::Answer, raft_kv::replica::Indexes) = <raft_kv::replica::Replica>::look;
const _: fn(&str) -> raft_kv::Bug = <raft_kv::Bug>::nearest;
const _: fn((u64, u64), Vec<Arc<raft_kv::raft::Entry>>) -> raft_kv::raft::Log = <raft_kv::raft::Log>::new;
const _: fn(raft_kv::Bug) -> &'static [&'static str] = <raft_kv::Bug>::anomalies;
const _: fn(raft_kv::Bug) -> &'static str = <raft_kv::Bug>::name;
const _: fn(raft_kv::Bug) -> &'static str = <raft_kv::Bug>::needs;
const _: fn(raft_kv::Bug) -> &'static str = <raft_kv::Bug>::source;
const _: fn(raft_kv::Bug) -> &'static str = <raft_kv::Bug>::summary;
const _: fn(raft_kv::Bug) -> &'static str = <raft_kv::Bug>::symptom;
const _: fn(raft_kv::Bug) -> &'static str = <raft_kv::Bug>::topic;
const _: fn(raft_kv::Bug) -> Option<&'static str> = <raft_kv::Bug>::found_by;
const _: fn(raft_kv::Bug) -> raft_kv::Property = <raft_kv::Bug>::breaks;
const _: fn(raft_kv::Bug) -> raft_kv::Recipe = <raft_kv::Bug>::recipe;
const _: fn(raft_kv::Bugs, raft_kv::Bug) -> bool = <raft_kv::Bugs>::has;
const _: fn(raft_kv::Property) -> &'static str = <raft_kv::Property>::name;
const _: fn(raft_kv::kv::Outcome) -> bool = <raft_kv::kv::Outcome>::is_change;
const _: fn(raft_kv::raft::Config, raft_kv::raft::Recovered, raft_kv::raft::Time) -> raft_kv::raft::Raft = <raft_kv::raft::Raft>::new;
const _: fn(raft_kv::raft::Config, raft_kv::raft::Recovered, u64, raft_kv::raft::Time) -> Result<raft_kv::replica::Replica, raft_kv::replica::BadState> = <raft_kv::replica::Replica>::new;
const _: fn(raft_kv::storage::LogFormat, &Path, &raft_kv::raft::Members, raft_kv::Bugs) -> Result<(raft_kv::storage::Storage, raft_kv::raft::Recovered), raft_kv::storage::StorageError> = <raft_kv::storage::Storage>::open_as;
const _: fn(raft_kv::transport::Kind) -> usize = <raft_kv::transport::Kind>::message_bytes;
const _: fn(tokio::net::TcpListener, std::net::SocketAddr) -> (raft_kv::transport::Tcp, tokio::sync::mpsc::Receiver<raft_kv::raft::Message>) = <raft_kv::transport::Tcp>::new;
const _: fn(tokio::net::UdpSocket, tokio::net::TcpListener, std::net::SocketAddr) -> (raft_kv::transport::Udp, tokio::sync::mpsc::Receiver<raft_kv::raft::Message>) = <raft_kv::transport::Udp>::new;
const _: fn(u64) -> raft_kv::raft::Chance = <raft_kv::raft::Chance>::new;
const _: for<'s> fn(&'s raft_kv::kv::Kv, &str) -> Option<&'s str> = <raft_kv::kv::Kv>::get;
const _: for<'s> fn(&'s raft_kv::kv::Step) -> &'s str = <raft_kv::kv::Step>::key;
const _: for<'s> fn(&'s raft_kv::raft::Log, u64) -> Option<&'s Arc<raft_kv::raft::Entry>> = <raft_kv::raft::Log>::get;
const _: for<'s> fn(&'s raft_kv::raft::Raft) -> &'s raft_kv::raft::Log = <raft_kv::raft::Raft>::log;
const _: for<'s> fn(&'s raft_kv::raft::Raft) -> &'s raft_kv::raft::Members = <raft_kv::raft::Raft>::members;
const _: for<'s> fn(&'s raft_kv::raft::Raft) -> &'s raft_kv::raft::Name = <raft_kv::raft::Raft>::name;
const _: for<'s> fn(&'s raft_kv::raft::Raft) -> Option<&'s raft_kv::raft::Name> = <raft_kv::raft::Raft>::leader;
const _: for<'s> fn(&'s raft_kv::replica::Replica) -> &'s raft_kv::kv::Kv = <raft_kv::replica::Replica>::kv;
const _: for<'s> fn(&'s raft_kv::replica::Replica) -> &'s raft_kv::raft::Raft = <raft_kv::replica::Replica>::raft;
fn _1656(a0: &mut raft_kv::kv::Transaction, a1: impl IntoIterator<Item = raft_kv::kv::Step>, a2: &raft_kv::kv::Kv) { <raft_kv::kv::Transaction>::go_on(a0, a1, a2) }
fn _1657(a0: raft_kv::Bugs) -> impl Iterator<Item = raft_kv::Bug> { <raft_kv::Bugs>::iter(a0) }
fn _1658(it: raft_kv::Bug) -> impl Clone + Copy + Debug + Display + Eq + Ord + PartialEq + PartialOrd + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + std::hash::Hash + std::str::FromStr<Err = raft_kv::UnknownBug> { it }
fn _1659(it: raft_kv::Bugs) -> impl Clone + Copy + Debug + Default + Eq + FromIterator<raft_kv::Bug> + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe { it }
fn _1660(it: raft_kv::Property) -> impl Clone + Copy + Debug + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe { it }
fn _1661(it: raft_kv::Recipe) -> impl Clone + Copy + Debug + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe { it }
fn _1662(it: raft_kv::UnknownBug) -> impl Clone + Debug + Display + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + std::error::Error { it }
fn _1663(it: raft_kv::cli::Args) -> impl Clone + Debug + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + clap::Args + clap::CommandFactory + clap::FromArgMatches + clap::Parser { it }
fn _1664(it: raft_kv::kv::Command) -> impl Clone + Debug + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _1665(it: raft_kv::kv::Kv) -> impl Clone + Debug + Default + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe { it }
fn _1666(it: raft_kv::kv::Outcome) -> impl Clone + Copy + Debug + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _1667(it: raft_kv::kv::Place) -> impl Clone + Copy + Debug + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe { it }
fn _1668(it: raft_kv::kv::Request) -> impl Clone + Debug + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _1669(it: raft_kv::kv::RequestNumber) -> impl Clone + Copy + Debug + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _1670(it: raft_kv::kv::Step) -> impl Clone + Debug + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _1671(it: raft_kv::kv::Touched) -> impl Clone + Debug + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _1672(it: raft_kv::kv::Transaction) -> impl Clone + Debug + Default + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _1673(it: raft_kv::raft::Actions) -> impl Debug + Default + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe { it }
fn _1674(it: raft_kv::raft::Body) -> impl Clone + Debug + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _1675(it: raft_kv::raft::Chance) -> impl Debug + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe { it }
fn _1676(it: raft_kv::raft::ChangeRefused) -> impl Clone + Copy + Debug + Display + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + std::error::Error { it }
fn _1677(it: raft_kv::raft::Config) -> impl Clone + Debug + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe { it }
fn _1678(it: raft_kv::raft::Entry) -> impl Clone + Debug + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _1679(it: raft_kv::raft::HardState) -> impl Clone + Debug + Default + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _1680(it: raft_kv::raft::Log) -> impl Debug + Default + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe { it }
fn _1681(it: raft_kv::raft::LogImage) -> impl Clone + Debug + Default + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _1682(it: raft_kv::raft::Member) -> impl Clone + Copy + Debug + Eq + From<std::net::IpAddr> + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _1683(it: raft_kv::raft::MemberChange) -> impl Clone + Debug + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe { it }
fn _1684(it: raft_kv::raft::Message) -> impl Clone + Debug + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _1685(it: raft_kv::raft::Mismatch) -> impl Clone + Copy + Debug + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _1686(it: raft_kv::raft::NotLeader) -> impl Clone + Copy + Debug + Display + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + std::error::Error { it }
fn _1687(it: raft_kv::raft::Payload) -> impl Clone + Debug + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _1688(it: raft_kv::raft::Raft) -> impl Debug + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe { it }
fn _1689(it: raft_kv::raft::Reads) -> impl Clone + Copy + Debug + Default + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + std::str::FromStr<Err = String> { it }
fn _1690(it: raft_kv::raft::Recovered) -> impl Clone + Debug + Default + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe { it }
fn _1691(it: raft_kv::raft::Role) -> impl Clone + Copy + Debug + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe { it }
fn _1692(it: raft_kv::raft::Snapshot) -> impl Clone + Debug + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _1693(it: raft_kv::raft::Time) -> impl Clone + Copy + Debug + Default + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe { it }
fn _1694(it: raft_kv::raft::Write) -> impl Clone + Debug + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe { it }
fn _1695(it: raft_kv::replica::Answer) -> impl Clone + Debug + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe { it }
fn _1696(it: raft_kv::replica::BadState) -> impl Clone + Debug + Display + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + std::error::Error { it }
fn _1697(it: raft_kv::replica::Call) -> impl Clone + Debug + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe { it }
fn _1698(it: raft_kv::replica::Indexes) -> impl Clone + Copy + Debug + Default + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe { it }
fn _1699(it: raft_kv::replica::Output) -> impl Debug + Default + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe { it }
fn _1700(it: raft_kv::replica::Replica) -> impl Debug + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe { it }
fn _1701(it: raft_kv::server::ServerError) -> impl Debug + Display + From<raft_kv::replica::BadState> + From<raft_kv::storage::StorageError> + Send + Sync + Unpin + std::error::Error { it }
fn _1702(it: raft_kv::server::Settings) -> impl Clone + Debug + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe { it }
fn _1703(it: raft_kv::storage::Folder) -> impl Debug + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + raft_kv::storage::Files { it }
fn _1704(it: raft_kv::storage::LogFormat) -> impl Clone + Copy + Debug + Default + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + clap::ValueEnum { it }
fn _1705(it: raft_kv::storage::StorageError) -> impl Debug + Display + Send + Sync + Unpin + std::error::Error { it }
fn _1706(it: raft_kv::transport::Kind) -> impl Clone + Copy + Debug + Default + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + std::str::FromStr<Err = String> { it }
fn _1707(it: raft_kv::transport::Tcp) -> impl Debug + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + raft_kv::transport::Transport { it }
fn _1708(it: raft_kv::transport::Udp) -> impl Debug + RefUnwindSafe + Unpin + UnwindSafe + raft_kv::transport::Transport { it }
fn _1709<'de>(it: raft_kv::kv::Command) -> impl serde::de::Deserialize<'de> { it }
fn _1710<'de>(it: raft_kv::kv::Outcome) -> impl serde::de::Deserialize<'de> { it }
fn _1711<'de>(it: raft_kv::kv::Request) -> impl serde::de::Deserialize<'de> { it }
fn _1712<'de>(it: raft_kv::kv::RequestNumber) -> impl serde::de::Deserialize<'de> { it }
fn _1713<'de>(it: raft_kv::kv::Step) -> impl serde::de::Deserialize<'de> { it }
fn _1714<'de>(it: raft_kv::kv::Touched) -> impl serde::de::Deserialize<'de> { it }
fn _1715<'de>(it: raft_kv::kv::Transaction) -> impl serde::de::Deserialize<'de> { it }
fn _1716<'de>(it: raft_kv::raft::Body) -> impl serde::de::Deserialize<'de> { it }
fn _1717<'de>(it: raft_kv::raft::Entry) -> impl serde::de::Deserialize<'de> { it }
fn _1718<'de>(it: raft_kv::raft::HardState) -> impl serde::de::Deserialize<'de> { it }
fn _1719<'de>(it: raft_kv::raft::LogImage) -> impl serde::de::Deserialize<'de> { it }
fn _1720<'de>(it: raft_kv::raft::Member) -> impl serde::de::Deserialize<'de> { it }
fn _1721<'de>(it: raft_kv::raft::Message) -> impl serde::de::Deserialize<'de> { it }
fn _1722<'de>(it: raft_kv::raft::Mismatch) -> impl serde::de::Deserialize<'de> { it }
fn _1723<'de>(it: raft_kv::raft::Payload) -> impl serde::de::Deserialize<'de> { it }
fn _1724<'de>(it: raft_kv::raft::Snapshot) -> impl serde::de::Deserialize<'de> { it }
fn _1725<'s>(a0: &'s raft_kv::raft::Log) -> impl Iterator<Item = &'s Arc<raft_kv::raft::Entry>> { <raft_kv::raft::Log>::newest_first(a0) }
fn _1726<F: Debug>(it: raft_kv::storage::Storage<F>) -> impl Debug { it }
fn _1727<F: raft_kv::storage::Files>() -> fn(&mut raft_kv::storage::Storage<F>, Vec<raft_kv::raft::Write>) -> Result<(), raft_kv::storage::StorageError> { <raft_kv::storage::Storage<F>>::write }
fn _1728<F: raft_kv::storage::Files>() -> fn(F, &raft_kv::raft::Members, raft_kv::Bugs) -> Result<(raft_kv::storage::Storage<F>, raft_kv::raft::Recovered), raft_kv::storage::StorageError> { <raft_kv::storage::Storage<F>>::on }
fn _1729<F: raft_kv::storage::Files>() -> fn(raft_kv::storage::LogFormat, F, &raft_kv::raft::Members, raft_kv::Bugs) -> Result<(raft_kv::storage::Storage<F>, raft_kv::raft::Recovered), raft_kv::storage::StorageError> { <raft_kv::storage::Storage<F>>::on_as }
fn _1730<F: raft_kv::storage::Files>() -> fn(raft_kv::storage::Storage<F>) -> F { <raft_kv::storage::Storage<F>>::into_files }
fn _1731<F: raft_kv::storage::Files>() -> for<'s> fn(&'s mut raft_kv::storage::Storage<F>) -> &'s mut F { <raft_kv::storage::Storage<F>>::files }
fn _1732<F>(it: raft_kv::storage::Storage<F>) -> impl RefUnwindSafe where F: RefUnwindSafe { it }
fn _1733<F>(it: raft_kv::storage::Storage<F>) -> impl Send where F: Send { it }
fn _1734<F>(it: raft_kv::storage::Storage<F>) -> impl Sync where F: Sync { it }
fn _1735<F>(it: raft_kv::storage::Storage<F>) -> impl Unpin where F: Unpin { it }
fn _1736<F>(it: raft_kv::storage::Storage<F>) -> impl UnwindSafe where F: UnwindSafe { it }
numbered!(seeds::Purpose: Schedule = 1, Client = 2, Arrivals = 3, Campaign = 4, Messages = 5, Services = 6);
fn _1738(it: &seeds::Purpose) { use seeds::Purpose as It; let (It::Schedule | It::Client | It::Arrivals | It::Campaign | It::Messages | It::Services) = it; }
const _: fn(&mut seeds::Stream) -> u64 = <seeds::Stream>::next_u64;
const _: fn(&mut seeds::Stream, u64) -> u64 = <seeds::Stream>::below;
const _: fn(&mut seeds::Stream, u64) -> u64 = <seeds::Stream>::exponential;
const _: fn(&mut seeds::Stream, u64, u64) -> bool = <seeds::Stream>::chance;
const _: fn(u64, seeds::Purpose, u32) -> seeds::Stream = <seeds::Stream>::new;
fn _1744(it: seeds::Purpose) -> impl Clone + Copy + Debug + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe { it }
fn _1745(it: seeds::Stream) -> impl Debug + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe { it }
fn _1746<'a, T>() -> fn(&mut seeds::Stream, &'a [T]) -> Option<&'a T> { <seeds::Stream>::pick::<T> }
fn _1747<T>() -> fn(&mut seeds::Stream, &mut [T]) { <seeds::Stream>::shuffle::<T> }
const _: [(&str, &str); 7] = systems::BUILTIN;
fn _1749(it: &systems::Definition) { match it { systems::Definition { name, about, workloads, nodes, program, versions, ports, options, lists, files, prepare, teardown, node, beside, start, ready, logs, roles, replicas, members, commands, faults, timing, vary, client, .. } => typed!(name: String, about: String, workloads: Vec<String>, nodes: u64, program: systems::Program, versions: BTreeMap<String, systems::ProgramVersion>, ports: BTreeMap<String, u16>, options: BTreeMap<String, systems::SystemOption>, lists: BTreeMap<String, systems::List>, files: Vec<systems::File>, prepare: Vec<systems::Step>, teardown: Vec<systems::Step>, node: systems::Node, beside: Vec<systems::Step>, start: systems::Start, ready: systems::Ready, logs: systems::Logs, roles: Option<systems::Roles>, replicas: Option<systems::Replicas>, members: Option<systems::Members>, commands: BTreeMap<String, systems::FaultCommand>, faults: systems::Faults, timing: systems::Times, vary: systems::Vary, client: workloads::clients::ClientOptions) } }
fn _1750(it: &systems::Definition) { let systems::Definition { name: _, about: _, workloads: _, nodes: _, program: _, versions: _, ports: _, options: _, lists: _, files: _, prepare: _, teardown: _, node: _, beside: _, start: _, ready: _, logs: _, roles: _, replicas: _, members: _, commands: _, faults: _, timing: _, vary: _, client: _ } = it; }
fn _1751(it: &systems::Extract) { use systems::Extract as It; match it { It::Pointer { 0: _0, .. } => typed!(_0: String), It::Pattern { 0: _0, .. } => typed!(_0: workloads::Pattern), _ => {} } }
fn _1752(it: &systems::Extract) { use systems::Extract as It; let (It::Pointer(_) | It::Pattern(_)) = it; }
fn _1753(it: &systems::FaultCommand) { match it { systems::FaultCommand { command, limit_ms, .. } => typed!(command: Vec<String>, limit_ms: u64) } }
fn _1754(it: &systems::FaultCommand) { let systems::FaultCommand { command: _, limit_ms: _ } = it; }
fn _1755(it: &systems::Faults) { match it { systems::Faults { exclude, .. } => typed!(exclude: BTreeMap<faults::Kind, String>) } }
fn _1756(it: &systems::Faults) { let systems::Faults { exclude: _ } = it; }
fn _1757(it: &systems::File) { match it { systems::File { path, text, on, .. } => typed!(path: String, text: String, on: systems::On) } }
fn _1758(it: &systems::File) { let systems::File { path: _, text: _, on: _ } = it; }
fn _1759(it: &systems::HttpProbe) { match it { systems::HttpProbe { method, path, body, port, statuses, .. } => typed!(method: String, path: String, body: String, port: String, statuses: Vec<u16>) } }
fn _1760(it: &systems::HttpProbe) { let systems::HttpProbe { method: _, path: _, body: _, port: _, statuses: _ } = it; }
fn _1761<'a>(it: &systems::Layout<'a>) { match it { systems::Layout { definition, nodes, here, options, .. } => typed!(definition: &'a systems::Definition, nodes: &'a [systems::Place], here: &'a Path, options: &'a BTreeMap<String, String>) } }
fn _1762<'a>(it: &systems::Layout<'a>) { let systems::Layout { definition: _, nodes: _, here: _, options: _ } = it; }
fn _1763(it: &systems::List) { match it { systems::List { each, separator, others, .. } => typed!(each: String, separator: String, others: bool) } }
fn _1764(it: &systems::List) { let systems::List { each: _, separator: _, others: _ } = it; }
fn _1765(it: &systems::Logs) { match it { systems::Logs { files, failures, except, .. } => typed!(files: Vec<String>, failures: Vec<workloads::Pattern>, except: Vec<workloads::Pattern>) } }
fn _1766(it: &systems::Logs) { let systems::Logs { files: _, failures: _, except: _ } = it; }
fn _1767(it: &systems::MemberRequests) { match it { systems::MemberRequests { add, remove, learner, list, is_member, is_learner, .. } => typed!(add: systems::Probe, remove: systems::Probe, learner: Option<systems::Probe>, list: systems::Probe, is_member: String, is_learner: Option<String>) } }
fn _1768(it: &systems::MemberRequests) { let systems::MemberRequests { add: _, remove: _, learner: _, list: _, is_member: _, is_learner: _ } = it; }
fn _1769(it: &systems::Members) { use systems::Members as It; match it { It::RaftKv { 0: _0, .. } => typed!(_0: systems::RaftKvMembers), It::Requests { 0: _0, .. } => typed!(_0: Box<systems::MemberRequests>), _ => {} } }
fn _1770(it: &systems::Members) { use systems::Members as It; let (It::RaftKv(_) | It::Requests(_)) = it; }
fn _1771(it: &systems::Node) { match it { systems::Node { args, args_of_first, args_of_others, args_of_new_cluster, env, user, pass_option, .. } => typed!(args: Vec<String>, args_of_first: Vec<String>, args_of_others: Vec<String>, args_of_new_cluster: Vec<String>, env: BTreeMap<String, String>, user: Option<String>, pass_option: Vec<String>) } }
fn _1772(it: &systems::Node) { let systems::Node { args: _, args_of_first: _, args_of_others: _, args_of_new_cluster: _, env: _, user: _, pass_option: _ } = it; }
numbered!(systems::On: All = 0, First = 1, Others = 2);
fn _1774(it: &systems::On) { use systems::On as It; let (It::All | It::First | It::Others) = it; }
fn _1775(it: &systems::Place) { match it { systems::Place { name, ip, folder, data, .. } => typed!(name: String, ip: std::net::Ipv4Addr, folder: PathBuf, data: PathBuf) } }
fn _1776(it: &systems::Place) { let systems::Place { name: _, ip: _, folder: _, data: _ } = it; }
fn _1777(it: &systems::Probe) { use systems::Probe as It; match it { It::Http { 0: _0, .. } => typed!(_0: systems::HttpProbe), It::Tcp { 0: _0, .. } => typed!(_0: systems::TcpProbe), It::Command { 0: _0, .. } => typed!(_0: Vec<String>), _ => {} } }
fn _1778(it: &systems::Probe) { use systems::Probe as It; let (It::Http(_) | It::Tcp(_) | It::Command(_)) = it; }
fn _1779(it: &systems::Problem) { match it { systems::Problem { file, line, message, hint, .. } => typed!(file: Option<PathBuf>, line: Option<usize>, message: String, hint: Option<String>) } }
fn _1780(it: &systems::Problem) { let systems::Problem { file: _, line: _, message: _, hint: _ } = it; }
fn _1781(it: systems::parse::Problem) -> systems::Problem { it }
fn _1782(it: &systems::Program) { match it { systems::Program { embedded, candidates, version, install, .. } => typed!(embedded: Option<String>, candidates: Vec<String>, version: Option<systems::Version>, install: Option<String>) } }
fn _1783(it: &systems::Program) { let systems::Program { embedded: _, candidates: _, version: _, install: _ } = it; }
fn _1784(it: &systems::ProgramVersion) { match it { systems::ProgramVersion { candidates, args, install, .. } => typed!(candidates: Vec<String>, args: Vec<String>, install: Option<String>) } }
fn _1785(it: &systems::ProgramVersion) { let systems::ProgramVersion { candidates: _, args: _, install: _ } = it; }
fn _1786(it: &systems::RaftKvMembers) { let systems::RaftKvMembers {  } = it; }
fn _1787(it: &systems::Ready) { match it { systems::Ready { port, ask, limit_ms, recovery_limit_ms, .. } => typed!(port: String, ask: Option<systems::Probe>, limit_ms: u64, recovery_limit_ms: Option<u64>) } }
fn _1788(it: &systems::Ready) { let systems::Ready { port: _, ask: _, limit_ms: _, recovery_limit_ms: _ } = it; }
fn _1789(it: &systems::Replicas) { match it { systems::Replicas { ask, digest, settle_ms, .. } => typed!(ask: systems::Probe, digest: Option<systems::Extract>, settle_ms: u64) } }
fn _1790(it: &systems::Replicas) { let systems::Replicas { ask: _, digest: _, settle_ms: _ } = it; }
fn _1791(it: &systems::Roles) { match it { systems::Roles { ask, leads, term, term_is_kept, commit, follows, may_lack, .. } => typed!(ask: systems::Probe, leads: systems::Test, term: Option<systems::Extract>, term_is_kept: bool, commit: Option<systems::Extract>, follows: Option<systems::Extract>, may_lack: bool) } }
fn _1792(it: &systems::Roles) { let systems::Roles { ask: _, leads: _, term: _, term_is_kept: _, commit: _, follows: _, may_lack: _ } = it; }
fn _1793(it: &systems::Setting) { use systems::Setting as It; match it { It::Fixed { 0: _0, .. } => typed!(_0: u64), It::Option { option, default, .. } => typed!(option: String, default: Option<u64>), _ => {} } }
fn _1794(it: &systems::Setting) { use systems::Setting as It; let (It::Fixed(_) | It::Option { option: _, default: _ }) = it; }
fn _1795(it: &systems::Standing) { match it { systems::Standing { leads, term, commit, follows, .. } => typed!(leads: bool, term: Option<u64>, commit: Option<u64>, follows: Option<String>) } }
fn _1796(it: &systems::Standing) { let systems::Standing { leads: _, term: _, commit: _, follows: _ } = it; }
fn _1797(it: &systems::Start) { match it { systems::Start { one_by_one, bootstrap, .. } => typed!(one_by_one: bool, bootstrap: Vec<Vec<String>>) } }
fn _1798(it: &systems::Start) { let systems::Start { one_by_one: _, bootstrap: _ } = it; }
fn _1799(it: &systems::Step) { match it { systems::Step { command, on, .. } => typed!(command: Vec<String>, on: systems::On) } }
fn _1800(it: &systems::Step) { let systems::Step { command: _, on: _ } = it; }
fn _1801(it: &systems::SystemOption) { match it { systems::SystemOption { default, help, .. } => typed!(default: String, help: String) } }
fn _1802(it: &systems::SystemOption) { let systems::SystemOption { default: _, help: _ } = it; }
fn _1803(it: &systems::TcpProbe) { match it { systems::TcpProbe { send, port, .. } => typed!(send: String, port: String) } }
fn _1804(it: &systems::TcpProbe) { let systems::TcpProbe { send: _, port: _ } = it; }
fn _1805(it: &systems::Test) { match it { systems::Test { pointer, pattern, equals, same_as, .. } => typed!(pointer: Option<String>, pattern: Option<workloads::Pattern>, equals: Option<String>, same_as: Option<String>) } }
fn _1806(it: &systems::Test) { let systems::Test { pointer: _, pattern: _, equals: _, same_as: _ } = it; }
fn _1807(it: &systems::Times) { match it { systems::Times { election_ms, start_ms, snapshot_writes, .. } => typed!(election_ms: Option<systems::Setting>, start_ms: Option<systems::Setting>, snapshot_writes: Option<systems::Setting>) } }
fn _1808(it: &systems::Times) { let systems::Times { election_ms: _, start_ms: _, snapshot_writes: _ } = it; }
fn _1809(it: &systems::Vary) { match it { systems::Vary { nodes, options, .. } => typed!(nodes: Vec<u64>, options: BTreeMap<String, Vec<String>>) } }
fn _1810(it: &systems::Vary) { let systems::Vary { nodes: _, options: _ } = it; }
fn _1811(it: &systems::Version) { match it { systems::Version { args, pattern, minimum, .. } => typed!(args: Vec<String>, pattern: workloads::Pattern, minimum: Option<String>) } }
fn _1812(it: &systems::Version) { let systems::Version { args: _, pattern: _, minimum: _ } = it; }
const _: fn(&str) -> Result<Arc<systems::Definition>, systems::Problem> = systems::builtin;
const _: fn(&str) -> bool = systems::is_version_name;
use systems::parse as _;
const _: fn(&str, &str) -> bool = systems::parse::has_field;
const _: fn(&str, &str) -> Option<usize> = systems::parse::line_of_field;
fn _1818<'a>(a0: &str, a1: impl IntoIterator<Item = &'a str>) -> Option<&'a str> { systems::parse::nearest(a0, a1) }
fn _1819<T: serde::de::DeserializeOwned>() -> fn(&str) -> Result<T, systems::Problem> { systems::parse::toml::<T> }
const _: fn(&str) -> Vec<u64> = systems::version_numbers;
const _: fn(&Path) -> Result<systems::Definition, systems::Problem> = <systems::Definition>::read;
const _: fn(&Path) -> systems::Scope = <systems::Scope>::of_folder;
const _: fn(&str) -> Result<systems::Definition, systems::Problem> = <systems::Definition>::parse;
const _: fn(&systems::Definition) -> u16 = <systems::Definition>::client_port;
const _: fn(&systems::Definition, &BTreeMap<String, String>) -> Result<workloads::clients::ClientOptions, systems::Problem> = <systems::Definition>::client_with;
const _: fn(&systems::Definition, &BTreeMap<String, String>, Option<u64>) -> Result<Option<faults::Timing>, systems::Problem> = <systems::Definition>::timing_with;
const _: fn(&systems::Definition, &str) -> u16 = <systems::Definition>::port;
const _: fn(&systems::Extract, &str) -> Option<String> = <systems::Extract>::find;
const _: fn(&systems::HttpProbe, u16) -> bool = <systems::HttpProbe>::accepts;
const _: fn(&systems::Logs, &str) -> bool = <systems::Logs>::is_failure;
const _: fn(&systems::Replicas, &str) -> Option<String> = <systems::Replicas>::digest_in;
const _: fn(&systems::Roles, &str) -> systems::Standing = <systems::Roles>::judge;
const _: fn(&systems::Roles, &systems::Scope) -> Result<systems::Roles, String> = <systems::Roles>::filled;
const _: fn(&systems::Scope, &str) -> Result<String, String> = <systems::Scope>::fill;
const _: fn(&systems::Scope, &str) -> Result<workloads::Pattern, String> = <systems::Scope>::pattern;
const _: fn(systems::On, usize) -> bool = <systems::On>::has;
const _: fn(systems::Problem, &Path, Option<usize>) -> systems::Problem = <systems::Problem>::in_file;
const _: fn(systems::Problem, &str) -> systems::Problem = <systems::Problem>::or_hint;
const _: fn(systems::Scope, &Path) -> systems::Scope = <systems::Scope>::beside;
const _: fn(systems::Scope, &systems::Place) -> systems::Scope = <systems::Scope>::asking;
const _: for<'s> fn(&'s systems::Definition) -> &'s str = <systems::Definition>::usual_workload;
const _: for<'s> fn(&'s systems::Definition) -> Vec<&'s str> = <systems::Definition>::version_names;
fn _1843(a0: impl Into<String>) -> systems::Problem { <systems::Problem>::new(a0) }
fn _1844(a0: systems::Problem, a1: impl Into<String>) -> systems::Problem { <systems::Problem>::with_hint(a0, a1) }
fn _1845(it: systems::Definition) -> impl Clone + Debug + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _1846(it: systems::Extract) -> impl Clone + Debug + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _1847(it: systems::FaultCommand) -> impl Clone + Debug + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _1848(it: systems::Faults) -> impl Clone + Debug + Default + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _1849(it: systems::File) -> impl Clone + Debug + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _1850(it: systems::HttpProbe) -> impl Clone + Debug + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _1851(it: systems::List) -> impl Clone + Debug + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _1852(it: systems::Logs) -> impl Clone + Debug + Default + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _1853(it: systems::MemberRequests) -> impl Clone + Debug + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _1854(it: systems::Members) -> impl Clone + Debug + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _1855(it: systems::Node) -> impl Clone + Debug + Default + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _1856(it: systems::On) -> impl Clone + Copy + Debug + Default + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _1857(it: systems::Place) -> impl Clone + Debug + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe { it }
fn _1858(it: systems::Probe) -> impl Clone + Debug + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _1859(it: systems::Problem) -> impl Clone + Debug + Display + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + std::error::Error { it }
fn _1860(it: systems::Program) -> impl Clone + Debug + Default + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _1861(it: systems::ProgramVersion) -> impl Clone + Debug + Default + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _1862(it: systems::RaftKvMembers) -> impl Clone + Debug + Default + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _1863(it: systems::Ready) -> impl Clone + Debug + Default + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _1864(it: systems::Replicas) -> impl Clone + Debug + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _1865(it: systems::Roles) -> impl Clone + Debug + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _1866(it: systems::Scope) -> impl Clone + Debug + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe { it }
fn _1867(it: systems::Setting) -> impl Clone + Debug + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _1868(it: systems::Standing) -> impl Clone + Debug + Default + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe { it }
fn _1869(it: systems::Start) -> impl Clone + Debug + Default + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _1870(it: systems::Step) -> impl Clone + Debug + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _1871(it: systems::SystemOption) -> impl Clone + Debug + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _1872(it: systems::TcpProbe) -> impl Clone + Debug + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _1873(it: systems::Test) -> impl Clone + Debug + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _1874(it: systems::Times) -> impl Clone + Debug + Default + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _1875(it: systems::Vary) -> impl Clone + Debug + Default + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _1876(it: systems::Version) -> impl Clone + Debug + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _1877<'a>(a0: &str, a1: &str, a2: impl IntoIterator<Item = &'a str> + Clone) -> systems::Problem { <systems::Problem>::unknown(a0, a1, a2) }
fn _1878<'a>(it: systems::Layout<'a>) -> impl Clone + Copy + Debug + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe { it }
fn _1879<'de>(it: systems::Definition) -> impl serde::de::Deserialize<'de> { it }
fn _1880<'de>(it: systems::Extract) -> impl serde::de::Deserialize<'de> { it }
fn _1881<'de>(it: systems::FaultCommand) -> impl serde::de::Deserialize<'de> { it }
fn _1882<'de>(it: systems::Faults) -> impl serde::de::Deserialize<'de> where systems::Faults: Default { it }
fn _1883<'de>(it: systems::File) -> impl serde::de::Deserialize<'de> { it }
fn _1884<'de>(it: systems::HttpProbe) -> impl serde::de::Deserialize<'de> { it }
fn _1885<'de>(it: systems::List) -> impl serde::de::Deserialize<'de> { it }
fn _1886<'de>(it: systems::Logs) -> impl serde::de::Deserialize<'de> where systems::Logs: Default { it }
fn _1887<'de>(it: systems::MemberRequests) -> impl serde::de::Deserialize<'de> { it }
fn _1888<'de>(it: systems::Members) -> impl serde::de::Deserialize<'de> { it }
fn _1889<'de>(it: systems::Node) -> impl serde::de::Deserialize<'de> where systems::Node: Default { it }
fn _1890<'de>(it: systems::On) -> impl serde::de::Deserialize<'de> { it }
fn _1891<'de>(it: systems::Probe) -> impl serde::de::Deserialize<'de> { it }
fn _1892<'de>(it: systems::Program) -> impl serde::de::Deserialize<'de> where systems::Program: Default { it }
fn _1893<'de>(it: systems::ProgramVersion) -> impl serde::de::Deserialize<'de> where systems::ProgramVersion: Default { it }
fn _1894<'de>(it: systems::RaftKvMembers) -> impl serde::de::Deserialize<'de> { it }
fn _1895<'de>(it: systems::Ready) -> impl serde::de::Deserialize<'de> where systems::Ready: Default { it }
fn _1896<'de>(it: systems::Replicas) -> impl serde::de::Deserialize<'de> { it }
fn _1897<'de>(it: systems::Roles) -> impl serde::de::Deserialize<'de> { it }
fn _1898<'de>(it: systems::Setting) -> impl serde::de::Deserialize<'de> { it }
fn _1899<'de>(it: systems::Start) -> impl serde::de::Deserialize<'de> where systems::Start: Default { it }
fn _1900<'de>(it: systems::Step) -> impl serde::de::Deserialize<'de> { it }
fn _1901<'de>(it: systems::SystemOption) -> impl serde::de::Deserialize<'de> { it }
fn _1902<'de>(it: systems::TcpProbe) -> impl serde::de::Deserialize<'de> { it }
fn _1903<'de>(it: systems::Test) -> impl serde::de::Deserialize<'de> { it }
fn _1904<'de>(it: systems::Times) -> impl serde::de::Deserialize<'de> where systems::Times: Default { it }
fn _1905<'de>(it: systems::Vary) -> impl serde::de::Deserialize<'de> where systems::Vary: Default { it }
fn _1906<'de>(it: systems::Version) -> impl serde::de::Deserialize<'de> { it }
fn _1907<'i>() -> fn(&systems::Layout<'i>) -> systems::Scope { <systems::Layout<'i>>::common_scope }
fn _1908<'i>() -> fn(&systems::Layout<'i>, usize) -> Result<Vec<String>, String> { <systems::Layout<'i>>::args }
fn _1909<'i>() -> fn(&systems::Layout<'i>, usize) -> Result<Vec<String>, String> { <systems::Layout<'i>>::args_of_new_cluster }
fn _1910<'i>() -> fn(&systems::Layout<'i>, usize) -> Result<systems::Scope, String> { <systems::Layout<'i>>::scope }
fn _1911<'i>() -> fn(&systems::Layout<'i>, usize, &str) -> Result<Vec<String>, String> { <systems::Layout<'i>>::args_of_version }
fn _1912(it: &whitewater::Outcome) { match it { whitewater::Outcome { folder, plan, judged, failure, unavailable, stopped, online, complaints, violations, .. } => typed!(folder: whitewater::store::RunFolder, plan: whitewater::plan::Plan, judged: Option<(histories::History, whitewater::judge::Judged)>, failure: Option<whitewater::controller::notice::Failure>, unavailable: Vec<whitewater::controller::notice::UnavailableFault>, stopped: bool, online: whitewater::online::Findings, complaints: Vec<String>, violations: whitewater::violations::Violations) } }
fn _1913(it: &whitewater::Outcome) { let whitewater::Outcome { folder: _, plan: _, judged: _, failure: _, unavailable: _, stopped: _, online: _, complaints: _, violations: _ } = it; }
use whitewater::campaign as _;
fn _1915<'a>(it: &whitewater::campaign::Campaign<'a>) { match it { whitewater::campaign::Campaign { plan, runs_max, time_ms, folder, keep_all, .. } => typed!(plan: &'a whitewater::plan::Plan, runs_max: u64, time_ms: u64, folder: &'a Path, keep_all: bool) } }
fn _1916<'a>(it: &whitewater::campaign::Campaign<'a>) { let whitewater::campaign::Campaign { plan: _, runs_max: _, time_ms: _, folder: _, keep_all: _ } = it; }
fn _1917(it: &whitewater::campaign::CampaignError) { use whitewater::campaign::CampaignError as It; match it { It::Plan { 0: _0, .. } => typed!(_0: whitewater::plan::PlanError), It::Store { 0: _0, .. } => typed!(_0: whitewater::store::StoreError), _ => {} } }
fn _1918(it: &whitewater::campaign::CampaignError) { use whitewater::campaign::CampaignError as It; let (It::Plan(_) | It::Store(_)) = it; }
fn _1919(it: &whitewater::campaign::CellSummary) { match it { whitewater::campaign::CellSummary { name, system, version, weight, options, .. } => typed!(name: String, system: String, version: String, weight: u64, options: Vec<String>) } }
fn _1920(it: &whitewater::campaign::Failure) { match it { whitewater::campaign::Failure { signature, known, since, last_seen, cells, rate, replays, folder, text, .. } => typed!(signature: whitewater::signature::Signature, known: bool, since: String, last_seen: String, cells: BTreeSet<String>, rate: whitewater::rate::Rate, replays: whitewater::rate::Rate, folder: Option<PathBuf>, text: Option<String>) } }
fn _1921(it: &whitewater::campaign::RunSummary) { match it { whitewater::campaign::RunSummary { number, cell, seed, system, workload, settings, scenarios, verdict, signature, load_percent, interrupted, exercised, reason, failure, unavailable, lacking, operations, elapsed_ms, folder, text, counterexample_operations, is_refused, .. } => typed!(number: u64, cell: String, seed: u64, system: String, workload: String, settings: String, scenarios: Vec<faults::Scenario>, verdict: checkers::Verdict, signature: Option<whitewater::signature::Signature>, load_percent: Option<u64>, interrupted: bool, exercised: Vec<String>, reason: Option<String>, failure: Option<String>, unavailable: Vec<whitewater::controller::notice::UnavailableFault>, lacking: Vec<String>, operations: u64, elapsed_ms: u64, folder: Option<PathBuf>, text: Option<String>, counterexample_operations: Option<usize>, is_refused: bool) } }
fn _1922(it: &whitewater::campaign::RunSummary) { let whitewater::campaign::RunSummary { number: _, cell: _, seed: _, system: _, workload: _, settings: _, scenarios: _, verdict: _, signature: _, load_percent: _, interrupted: _, exercised: _, reason: _, failure: _, unavailable: _, lacking: _, operations: _, elapsed_ms: _, folder: _, text: _, counterexample_operations: _, is_refused: _ } = it; }
fn _1923(it: &whitewater::campaign::Summary) { match it { whitewater::campaign::Summary { version, whitewater, began, verdict, reason, exit, unfinished, merged, seed, shard, jobs, runs_asked, undecided_percent, operations, elapsed_ms, cells, against, failures, problems, remarks, untried, runs, .. } => typed!(version: u32, whitewater: String, began: String, verdict: checkers::Verdict, reason: Option<String>, exit: whitewater::cli::exit::Exit, unfinished: bool, merged: u64, seed: u64, shard: Option<whitewater::campaign::Shard>, jobs: u64, runs_asked: u64, undecided_percent: f64, operations: u64, elapsed_ms: u64, cells: Vec<whitewater::campaign::CellSummary>, against: Option<String>, failures: Vec<whitewater::campaign::Failure>, problems: Vec<String>, remarks: Vec<String>, untried: BTreeMap<String, whitewater::campaign::Untried>, runs: Vec<whitewater::campaign::RunSummary>) } }
fn _1924(it: &whitewater::campaign::Summary) { let whitewater::campaign::Summary { version: _, whitewater: _, began: _, verdict: _, reason: _, exit: _, unfinished: _, merged: _, seed: _, shard: _, jobs: _, runs_asked: _, undecided_percent: _, operations: _, elapsed_ms: _, cells: _, against: _, failures: _, problems: _, remarks: _, untried: _, runs: _ } = it; }
fn _1925(it: &whitewater::campaign::Untried) { match it { whitewater::campaign::Untried { scenarios, faults, .. } => typed!(scenarios: BTreeSet<String>, faults: BTreeSet<String>) } }
const _: fn(&whitewater::campaign::Summary) -> String = whitewater::campaign::render;
const _: fn(&whitewater::campaign::Campaign<'_>, &whitewater::interrupt::Interrupt, &mut dyn FnMut(&whitewater::plan::Plan, &whitewater::controller::notice::Notice), &mut dyn FnMut(&whitewater::campaign::RunSummary)) -> Result<whitewater::campaign::Summary, whitewater::campaign::CampaignError> = whitewater::campaign::run;
const _: fn(&whitewater::campaign::Summary, &Path, &Path) -> Vec<String> = whitewater::campaign::write;
use whitewater::certificates as _;
fn _1930(it: &whitewater::certificates::FileError) { use whitewater::certificates::FileError as It; match it { It::Io { action, path, source, .. } => typed!(action: &'static str, path: PathBuf, source: std::io::Error), It::NoFile { 0: _0, .. } => typed!(_0: PathBuf), It::Line { path, line, problem, .. } => typed!(path: PathBuf, line: u64, problem: String), _ => {} } }
fn _1931(it: &whitewater::certificates::FileError) { use whitewater::certificates::FileError as It; let (It::Io { action: _, path: _, source: _ } | It::NoFile(_) | It::Line { path: _, line: _, problem: _ }) = it; }
fn _1932(it: &whitewater::certificates::WriteError) { use whitewater::certificates::WriteError as It; match it { It::File { 0: _0, .. } => typed!(_0: whitewater::certificates::FileError), It::Refused { 0: _0, .. } => typed!(_0: checkers::certificate::VerifyError<whitewater::certificates::FileError>), _ => {} } }
fn _1933(it: &whitewater::certificates::WriteError) { use whitewater::certificates::WriteError as It; let (It::File(_) | It::Refused(_)) = it; }
const _: fn(&Path, &histories::Operations<'_>, &checkers::ModelOptions) -> Result<checkers::certificate::Accepted, checkers::certificate::VerifyError<whitewater::certificates::FileError>> = whitewater::certificates::verify;
const _: fn(&Path, &checkers::certificate::Certificate, &histories::Operations<'_>, &checkers::ModelOptions) -> Result<checkers::certificate::Accepted, whitewater::certificates::WriteError> = whitewater::certificates::write;
use whitewater::cli as _;
fn _1937(it: &whitewater::cli::End) { use whitewater::cli::End as It; match it { It::Command { 0: _0, .. } => typed!(_0: whitewater::cli::exit::Exit), It::Stage { 0: _0, .. } => typed!(_0: std::process::ExitCode), _ => {} } }
fn _1938(it: &whitewater::cli::End) { use whitewater::cli::End as It; let (It::Command(_) | It::Stage(_)) = it; }
use whitewater::cli::args as _;
fn _1940(it: &whitewater::cli::args::BisectArgs) { match it { whitewater::cli::args::BisectArgs { plan, good, bad, build, binary, binaries, times, jobs, store, output, .. } => typed!(plan: PathBuf, good: Option<String>, bad: String, build: Option<String>, binary: Option<PathBuf>, binaries: Vec<PathBuf>, times: u64, jobs: whitewater::cli::args::JobsArgs, store: whitewater::cli::args::StoreArgs, output: whitewater::cli::args::OutputArgs) } }
fn _1941(it: &whitewater::cli::args::CampaignArgs) { match it { whitewater::cli::args::CampaignArgs { file, runs, total_time, run_time, fixed, fail_fast, keep_all, junit, replays, label, fresh, jobs, spread, retention, results, plan, store, output, .. } => typed!(file: Option<PathBuf>, runs: u64, total_time: u64, run_time: Option<u64>, fixed: bool, fail_fast: bool, keep_all: bool, junit: Option<PathBuf>, replays: u64, label: Option<String>, fresh: bool, jobs: whitewater::cli::args::JobsArgs, spread: whitewater::cli::args::SpreadArgs, retention: whitewater::cli::args::RetentionArgs, results: whitewater::cli::args::SummaryArgs, plan: whitewater::cli::args::PlanArgs, store: whitewater::cli::args::StoreArgs, output: whitewater::cli::args::OutputArgs) } }
fn _1942(it: &whitewater::cli::args::CampaignArgs) { let whitewater::cli::args::CampaignArgs { file: _, runs: _, total_time: _, run_time: _, fixed: _, fail_fast: _, keep_all: _, junit: _, replays: _, label: _, fresh: _, jobs: _, spread: _, retention: _, results: _, plan: _, store: _, output: _ } = it; }
fn _1943(it: &whitewater::cli::args::CheckArgs) { match it { whitewater::cli::args::CheckArgs { file, model, workload, checks, consistency_models, all, format, keys, initial, nil_reads, failed_cas, numbers_by_value, certificate, report, verify, limits, output, .. } => typed!(file: PathBuf, model: Option<String>, workload: Option<String>, checks: Vec<String>, consistency_models: Vec<String>, all: bool, format: String, keys: whitewater::cli::args::KeysArg, initial: Option<String>, nil_reads: whitewater::cli::args::NilReadsArg, failed_cas: Option<whitewater::cli::args::FailedCasArg>, numbers_by_value: bool, certificate: Option<PathBuf>, report: Option<PathBuf>, verify: Option<PathBuf>, limits: whitewater::cli::args::LimitArgs, output: whitewater::cli::args::OutputArgs) } }
fn _1944(it: &whitewater::cli::args::CheckArgs) { let whitewater::cli::args::CheckArgs { file: _, model: _, workload: _, checks: _, consistency_models: _, all: _, format: _, keys: _, initial: _, nil_reads: _, failed_cas: _, numbers_by_value: _, certificate: _, report: _, verify: _, limits: _, output: _ } = it; }
fn _1945(it: &whitewater::cli::args::Cli) { match it { whitewater::cli::args::Cli { command, quiet, .. } => typed!(command: whitewater::cli::args::Command, quiet: bool) } }
fn _1946(it: &whitewater::cli::args::Cli) { let whitewater::cli::args::Cli { command: _, quiet: _ } = it; }
fn _1947(it: &whitewater::cli::args::Command) { use whitewater::cli::args::Command as It; match it { It::Run { 0: _0, .. } => typed!(_0: whitewater::cli::args::RunArgs), It::Check { 0: _0, .. } => typed!(_0: whitewater::cli::args::CheckArgs), It::Convert { 0: _0, .. } => typed!(_0: whitewater::cli::args::ConvertArgs), It::Replay { 0: _0, .. } => typed!(_0: whitewater::cli::args::ReplayArgs), It::Runs { 0: _0, .. } => typed!(_0: whitewater::cli::args::RunsArgs), It::Campaign { 0: _0, .. } => typed!(_0: whitewater::cli::args::CampaignArgs), It::Merge { 0: _0, .. } => typed!(_0: whitewater::cli::args::MergeArgs), It::Shrink { 0: _0, .. } => typed!(_0: whitewater::cli::args::ShrinkArgs), It::Bisect { 0: _0, .. } => typed!(_0: whitewater::cli::args::BisectArgs), It::Maelstrom { 0: _0, .. } => typed!(_0: Box<whitewater::cli::maelstrom::MaelstromArgs>), It::Demo { 0: _0, .. } => typed!(_0: _), It::Serve { 0: _0, .. } => typed!(_0: _), It::Zoo { 0: _0, .. } => typed!(_0: whitewater::cli::args::ZooArgs), It::Known { 0: _0, .. } => typed!(_0: whitewater::cli::args::KnownArgs), It::Systems { 0: _0, .. } => typed!(_0: whitewater::cli::args::SystemsArgs), It::Init { 0: _0, .. } => typed!(_0: whitewater::cli::args::InitArgs), It::Doctor { 0: _0, .. } => typed!(_0: whitewater::cli::args::DoctorArgs), It::Heal { 0: _0, .. } => typed!(_0: whitewater::cli::args::HealArgs), It::Completions { 0: _0, .. } => typed!(_0: _), It::Man { 0: _0, .. } => typed!(_0: _), It::RaftKv { 0: _0, .. } => typed!(_0: raft_kv::cli::Args), _ => {} } }
fn _1948(it: &whitewater::cli::args::Command) { use whitewater::cli::args::Command as It; let (It::Run(_) | It::Check(_) | It::Convert(_) | It::Replay(_) | It::Runs(_) | It::Campaign(_) | It::Merge(_) | It::Shrink(_) | It::Bisect(_) | It::Maelstrom(_) | It::Demo(_) | It::Serve(_) | It::Zoo(_) | It::Known(_) | It::Systems(_) | It::Init(_) | It::Doctor(_) | It::Heal(_) | It::Completions(_) | It::Man(_) | It::RaftKv(_)) = it; }
fn _1949(it: &whitewater::cli::args::ConvertArgs) { match it { whitewater::cli::args::ConvertArgs { input, output, from, to, keys, failed_cas, force, .. } => typed!(input: PathBuf, output: PathBuf, from: String, to: String, keys: whitewater::cli::args::KeysArg, failed_cas: Option<whitewater::cli::args::FailedCasArg>, force: bool) } }
fn _1950(it: &whitewater::cli::args::ConvertArgs) { let whitewater::cli::args::ConvertArgs { input: _, output: _, from: _, to: _, keys: _, failed_cas: _, force: _ } = it; }
fn _1951(it: &whitewater::cli::args::DoctorArgs) { match it { whitewater::cli::args::DoctorArgs { json, hosts, docker, require, .. } => typed!(json: bool, hosts: Vec<cluster::remote::Host>, docker: bool, require: Option<String>) } }
fn _1952(it: &whitewater::cli::args::DoctorArgs) { let whitewater::cli::args::DoctorArgs { json: _, hosts: _, docker: _, require: _ } = it; }
numbered!(whitewater::cli::args::Engine: Kubernetes = 0, Slurm = 1, Github = 2, Gitlab = 3, Parallel = 4);
fn _1954(it: &whitewater::cli::args::Engine) { use whitewater::cli::args::Engine as It; let (It::Kubernetes | It::Slurm | It::Github | It::Gitlab | It::Parallel | _) = it; }
numbered!(whitewater::cli::args::FailedCasArg: Observed = 0, NoEffect = 1);
fn _1956(it: &whitewater::cli::args::FailedCasArg) { use whitewater::cli::args::FailedCasArg as It; let (It::Observed | It::NoEffect) = it; }
fn _1957(it: &whitewater::cli::args::HealArgs) { match it { whitewater::cli::args::HealArgs { place, json, .. } => typed!(place: whitewater::cli::args::HealPlace, json: bool) } }
fn _1958(it: &whitewater::cli::args::HealArgs) { let whitewater::cli::args::HealArgs { place: _, json: _ } = it; }
fn _1959(it: &whitewater::cli::args::HealPlace) { match it { whitewater::cli::args::HealPlace { hosts, docker, .. } => typed!(hosts: Vec<cluster::remote::Host>, docker: bool) } }
fn _1960(it: &whitewater::cli::args::HealPlace) { let whitewater::cli::args::HealPlace { hosts: _, docker: _ } = it; }
fn _1961(it: &whitewater::cli::args::InitArgs) { match it { whitewater::cli::args::InitArgs { name, command, port, nodes, workload, client, dir, force, .. } => typed!(name: Option<String>, command: Option<String>, port: Option<u16>, nodes: Option<u64>, workload: String, client: Option<whitewater::cli::args::InitClient>, dir: PathBuf, force: bool) } }
fn _1962(it: &whitewater::cli::args::InitArgs) { let whitewater::cli::args::InitArgs { name: _, command: _, port: _, nodes: _, workload: _, client: _, dir: _, force: _ } = it; }
numbered!(whitewater::cli::args::InitClient: Http = 0, Program = 1);
fn _1964(it: &whitewater::cli::args::InitClient) { use whitewater::cli::args::InitClient as It; let (It::Http | It::Program) = it; }
fn _1965(it: &whitewater::cli::args::JobsArgs) { match it { whitewater::cli::args::JobsArgs { jobs, .. } => typed!(jobs: Option<u64>) } }
numbered!(whitewater::cli::args::KeysArg: Auto = 0, Tuple = 1, Field = 2);
fn _1967(it: &whitewater::cli::args::KeysArg) { use whitewater::cli::args::KeysArg as It; let (It::Auto | It::Tuple | It::Field) = it; }
fn _1968(it: &whitewater::cli::args::KnownArgs) { match it { whitewater::cli::args::KnownArgs { behaviours, all, fetch, runs, time, seed, junit, store, output, .. } => typed!(behaviours: Vec<String>, all: bool, fetch: bool, runs: Option<u64>, time: Option<u64>, seed: u64, junit: Option<PathBuf>, store: whitewater::cli::args::StoreArgs, output: whitewater::cli::args::OutputArgs) } }
fn _1969(it: &whitewater::cli::args::KnownArgs) { let whitewater::cli::args::KnownArgs { behaviours: _, all: _, fetch: _, runs: _, time: _, seed: _, junit: _, store: _, output: _ } = it; }
fn _1970(it: &whitewater::cli::args::LimitArgs) { match it { whitewater::cli::args::LimitArgs { check_time, check_memory, .. } => typed!(check_time: Option<u64>, check_memory: Option<u64>) } }
fn _1971(it: &whitewater::cli::args::LimitArgs) { let whitewater::cli::args::LimitArgs { check_time: _, check_memory: _ } = it; }
fn _1972(it: &whitewater::cli::args::MergeArgs) { match it { whitewater::cli::args::MergeArgs { sources, out, junit, results, output, .. } => typed!(sources: Vec<String>, out: PathBuf, junit: Option<PathBuf>, results: whitewater::cli::args::SummaryArgs, output: whitewater::cli::args::OutputArgs) } }
fn _1973(it: &whitewater::cli::args::MixArgs) { match it { whitewater::cli::args::MixArgs { reads, value_bytes, .. } => typed!(reads: Option<u64>, value_bytes: Option<u64>) } }
fn _1974(it: &whitewater::cli::args::MixArgs) { let whitewater::cli::args::MixArgs { reads: _, value_bytes: _ } = it; }
numbered!(whitewater::cli::args::NilReadsArg: Observe = 0, Any = 1);
fn _1976(it: &whitewater::cli::args::NilReadsArg) { use whitewater::cli::args::NilReadsArg as It; let (It::Observe | It::Any) = it; }
fn _1977(it: &whitewater::cli::args::OutputArgs) { match it { whitewater::cli::args::OutputArgs { json, .. } => typed!(json: bool) } }
fn _1978(it: &whitewater::cli::args::OutputArgs) { let whitewater::cli::args::OutputArgs { json: _ } = it; }
fn _1979(it: &whitewater::cli::args::PlanArgs) { match it { whitewater::cli::args::PlanArgs { plan, system, nodes, hosts, data_dir, keep_data, log_limit, docker, workload, clients, rate, seed, profile, faults, require, scenarios, schedule, fault_interval, fault_duration, fault_overlap, bugs, binaries, binary, versions, system_options, client_options, keys, ops_per_key, values, mix, transactions, timeout, recovery_limit, availability, settle, keep_going, consistency_models, disk_faults, disk, plain, history_format, network, pcap, limits, .. } => typed!(plan: Option<PathBuf>, system: Option<String>, nodes: Option<u64>, hosts: Vec<cluster::remote::Host>, data_dir: Option<PathBuf>, keep_data: bool, log_limit: Option<u64>, docker: Option<String>, workload: Option<String>, clients: Option<u64>, rate: Option<u64>, seed: Option<u64>, profile: Option<String>, faults: Option<String>, require: Option<String>, scenarios: whitewater::cli::args::ScenarioArgs, schedule: Option<PathBuf>, fault_interval: Option<u64>, fault_duration: Option<u64>, fault_overlap: Option<u32>, bugs: Vec<String>, binaries: Vec<PathBuf>, binary: Option<PathBuf>, versions: Vec<String>, system_options: Vec<String>, client_options: Vec<String>, keys: Option<u64>, ops_per_key: Option<u64>, values: Option<String>, mix: whitewater::cli::args::MixArgs, transactions: whitewater::cli::args::TransactionArgs, timeout: Option<u64>, recovery_limit: Option<u64>, availability: Option<maelstrom::Availability>, settle: Option<u64>, keep_going: bool, consistency_models: Vec<String>, disk_faults: bool, disk: Option<whitewater::plan::DiskKind>, plain: bool, history_format: Option<whitewater::plan::HistoryFormat>, network: Option<whitewater::plan::NetworkBackend>, pcap: bool, limits: whitewater::cli::args::LimitArgs) } }
fn _1980(it: &whitewater::cli::args::PlanArgs) { let whitewater::cli::args::PlanArgs { plan: _, system: _, nodes: _, hosts: _, data_dir: _, keep_data: _, log_limit: _, docker: _, workload: _, clients: _, rate: _, seed: _, profile: _, faults: _, require: _, scenarios: _, schedule: _, fault_interval: _, fault_duration: _, fault_overlap: _, bugs: _, binaries: _, binary: _, versions: _, system_options: _, client_options: _, keys: _, ops_per_key: _, values: _, mix: _, transactions: _, timeout: _, recovery_limit: _, availability: _, settle: _, keep_going: _, consistency_models: _, disk_faults: _, disk: _, plain: _, history_format: _, network: _, pcap: _, limits: _ } = it; }
fn _1981(it: &whitewater::cli::args::ReplayArgs) { match it { whitewater::cli::args::ReplayArgs { run, times, jobs, store, output, .. } => typed!(run: PathBuf, times: Option<u64>, jobs: whitewater::cli::args::JobsArgs, store: whitewater::cli::args::StoreArgs, output: whitewater::cli::args::OutputArgs) } }
fn _1982(it: &whitewater::cli::args::ReplayArgs) { let whitewater::cli::args::ReplayArgs { run: _, times: _, jobs: _, store: _, output: _ } = it; }
fn _1983(it: &whitewater::cli::args::RetentionArgs) { match it { whitewater::cli::args::RetentionArgs { keep, keep_size, .. } => typed!(keep: Option<Duration>, keep_size: Option<u64>) } }
fn _1984(it: &whitewater::cli::args::RunArgs) { match it { whitewater::cli::args::RunArgs { time, test_count, plan, store, output, .. } => typed!(time: Option<u64>, test_count: u64, plan: whitewater::cli::args::PlanArgs, store: whitewater::cli::args::StoreArgs, output: whitewater::cli::args::OutputArgs) } }
fn _1985(it: &whitewater::cli::args::RunArgs) { let whitewater::cli::args::RunArgs { time: _, test_count: _, plan: _, store: _, output: _ } = it; }
fn _1986(it: &whitewater::cli::args::RunsArgs) { match it { whitewater::cli::args::RunsArgs { filter, store, .. } => typed!(filter: whitewater::cli::args::RunFilter, store: whitewater::cli::args::StoreArgs) } }
fn _1987(it: &whitewater::cli::args::RunsArgs) { let whitewater::cli::args::RunsArgs { filter: _, store: _ } = it; }
fn _1988(it: &whitewater::cli::args::ScenarioArgs) { match it { whitewater::cli::args::ScenarioArgs { scenarios, election_timeout, .. } => typed!(scenarios: Option<String>, election_timeout: Option<u64>) } }
fn _1989(it: &whitewater::cli::args::ScenarioArgs) { let whitewater::cli::args::ScenarioArgs { scenarios: _, election_timeout: _ } = it; }
fn _1990(it: &whitewater::cli::args::ShrinkArgs) { match it { whitewater::cli::args::ShrinkArgs { run, time, times, any, out, jobs, store, output, .. } => typed!(run: PathBuf, time: u64, times: u64, any: bool, out: Option<PathBuf>, jobs: whitewater::cli::args::JobsArgs, store: whitewater::cli::args::StoreArgs, output: whitewater::cli::args::OutputArgs) } }
fn _1991(it: &whitewater::cli::args::SpreadArgs) { match it { whitewater::cli::args::SpreadArgs { shard, shards, emit, .. } => typed!(shard: Option<whitewater::campaign::Shard>, shards: Option<u64>, emit: Option<whitewater::cli::args::Engine>) } }
fn _1992(it: &whitewater::cli::args::StoreArgs) { match it { whitewater::cli::args::StoreArgs { store, .. } => typed!(store: PathBuf) } }
fn _1993(it: &whitewater::cli::args::StoreArgs) { let whitewater::cli::args::StoreArgs { store: _ } = it; }
fn _1994(it: &whitewater::cli::args::SummaryArgs) { match it { whitewater::cli::args::SummaryArgs { against, undecided, summary, upload, .. } => typed!(against: Option<String>, undecided: Option<f64>, summary: Option<PathBuf>, upload: Option<String>) } }
fn _1995(it: &whitewater::cli::args::SystemsArgs) { match it { whitewater::cli::args::SystemsArgs { systems, json, .. } => typed!(systems: Vec<String>, json: bool) } }
fn _1996(it: &whitewater::cli::args::SystemsArgs) { let whitewater::cli::args::SystemsArgs { systems: _, json: _ } = it; }
fn _1997(it: &whitewater::cli::args::TransactionArgs) { match it { whitewater::cli::args::TransactionArgs { txn_steps, txn_read_only, txn_keys, .. } => typed!(txn_steps: Option<(u64, u64)>, txn_read_only: Option<u64>, txn_keys: _) } }
fn _1998(it: &whitewater::cli::args::TransactionArgs) { let whitewater::cli::args::TransactionArgs { txn_steps: _, txn_read_only: _, txn_keys: _ } = it; }
fn _1999(it: &whitewater::cli::args::ZooArgs) { match it { whitewater::cli::args::ZooArgs { bugs, runs, total_time, seed, drawn, fixed, jobs, correct, junit, store, output, .. } => typed!(bugs: Vec<String>, runs: u64, total_time: u64, seed: u64, drawn: bool, fixed: bool, jobs: u64, correct: bool, junit: Option<PathBuf>, store: whitewater::cli::args::StoreArgs, output: whitewater::cli::args::OutputArgs) } }
fn _2000(it: &whitewater::cli::args::ZooArgs) { let whitewater::cli::args::ZooArgs { bugs: _, runs: _, total_time: _, seed: _, drawn: _, fixed: _, jobs: _, correct: _, junit: _, store: _, output: _ } = it; }
use whitewater::cli::exit as _;
numbered!(whitewater::cli::exit::Exit: Valid = 0, Violation = 1, Usage = 2, Undecided = 3, NotRun = 4);
fn _2003(it: &whitewater::cli::exit::Exit) { use whitewater::cli::exit::Exit as It; let (It::Valid | It::Violation | It::Usage | It::Undecided | It::NotRun) = it; }
use whitewater::cli::maelstrom as _;
fn _2005(it: &whitewater::cli::maelstrom::MaelstromArgs) { match it { whitewater::cli::maelstrom::MaelstromArgs { command, words, workload, bin, args, node_count, nodes, time_limit, test_count, rate_thousandths, rate, concurrency, latency, latency_dist, p_loss, nemesis, nemesis_interval, topology, consistency_models, availability, key_count, max_txn_length, max_writes_per_key, log_stderr, log_net_send, log_net_recv, seed, timeout, settle, init_timeout, recovery_limit, keep_going, limits, store, output, .. } => typed!(command: Option<String>, words: Vec<String>, workload: String, bin: PathBuf, args: Vec<String>, node_count: Option<u64>, nodes: Vec<String>, time_limit: u64, test_count: u64, rate_thousandths: Option<u64>, rate: u64, concurrency: String, latency: u64, latency_dist: String, p_loss: String, nemesis: Vec<String>, nemesis_interval: u64, topology: Option<String>, consistency_models: Vec<String>, availability: Option<String>, key_count: Option<u64>, max_txn_length: Option<u64>, max_writes_per_key: Option<u64>, log_stderr: bool, log_net_send: bool, log_net_recv: bool, seed: Option<u64>, timeout: Option<u64>, settle: u64, init_timeout: u64, recovery_limit: Option<u64>, keep_going: bool, limits: whitewater::cli::args::LimitArgs, store: whitewater::cli::args::StoreArgs, output: whitewater::cli::args::OutputArgs) } }
fn _2006(it: &whitewater::cli::maelstrom::MaelstromArgs) { let whitewater::cli::maelstrom::MaelstromArgs { command: _, words: _, workload: _, bin: _, args: _, node_count: _, nodes: _, time_limit: _, test_count: _, rate_thousandths: _, rate: _, concurrency: _, latency: _, latency_dist: _, p_loss: _, nemesis: _, nemesis_interval: _, topology: _, consistency_models: _, availability: _, key_count: _, max_txn_length: _, max_writes_per_key: _, log_stderr: _, log_net_send: _, log_net_recv: _, seed: _, timeout: _, settle: _, init_timeout: _, recovery_limit: _, keep_going: _, limits: _, store: _, output: _ } = it; }
const _: fn(&whitewater::cli::maelstrom::MaelstromArgs) -> whitewater::cli::exit::Exit = whitewater::cli::maelstrom::maelstrom;
fn _2008(a0: impl IntoIterator<Item = std::ffi::OsString>) -> whitewater::cli::End { whitewater::cli::run(a0) }
use whitewater::controller as _;
const _: &str = whitewater::controller::CONDUCTOR;
fn _2011(it: &whitewater::controller::Conducted) { match it { whitewater::controller::Conducted { failure, unavailable, stopped, .. } => typed!(failure: Option<whitewater::controller::notice::Failure>, unavailable: Vec<whitewater::controller::notice::UnavailableFault>, stopped: bool) } }
fn _2012(it: &whitewater::controller::Conducted) { let whitewater::controller::Conducted { failure: _, unavailable: _, stopped: _ } = it; }
const _: fn(&whitewater::plan::Plan, &whitewater::store::RunFolder, &whitewater::interrupt::Interrupt, &mut dyn FnMut(&whitewater::controller::notice::Notice)) -> whitewater::controller::Conducted = whitewater::controller::conduct;
const _: fn(&Path) -> std::process::ExitCode = whitewater::controller::conduct_inside;
use whitewater::controller::notice as _;
fn _2016(it: &whitewater::controller::notice::Failure) { match it { whitewater::controller::notice::Failure { text, is_unavailable, .. } => typed!(text: String, is_unavailable: bool) } }
fn _2017(it: &whitewater::controller::notice::Failure) { let whitewater::controller::notice::Failure { text: _, is_unavailable: _ } = it; }
fn _2018(it: &whitewater::controller::notice::Notice) { use whitewater::controller::notice::Notice as It; match it { It::Sandbox { namespaces, hosts, image, unavailable, .. } => typed!(namespaces: bool, hosts: u64, image: Option<String>, unavailable: Vec<whitewater::controller::notice::UnavailableFault>), It::Ready { after_ms, .. } => typed!(after_ms: u64), It::Progress { 0: _0, .. } => typed!(_0: whitewater::controller::notice::Progress), It::Violation { text, .. } => typed!(text: String), It::Online { 0: _0, .. } => typed!(_0: whitewater::controller::notice::OnlineProgress), It::Fault { at_ms, text, .. } => typed!(at_ms: u64, text: String), It::NodeExit { at_ms, node, text, .. } => typed!(at_ms: u64, node: String, text: String), It::Phase { text, .. } => typed!(text: String), It::Finished { stopped, events, .. } => typed!(stopped: bool, events: u64), It::Failed { 0: _0, .. } => typed!(_0: whitewater::controller::notice::Failure), _ => {} } }
fn _2019(it: &whitewater::controller::notice::Notice) { use whitewater::controller::notice::Notice as It; let (It::Sandbox { namespaces: _, hosts: _, image: _, unavailable: _ } | It::Ready { after_ms: _ } | It::Progress(_) | It::Violation { text: _ } | It::Online(_) | It::Fault { at_ms: _, text: _ } | It::NodeExit { at_ms: _, node: _, text: _ } | It::Phase { text: _ } | It::Finished { stopped: _, events: _ } | It::Failed(_)) = it; }
fn _2020(it: &whitewater::controller::notice::OnlineProgress) { match it { whitewater::controller::notice::OnlineProgress { through_ms, is_behind, violations, undecided_keys, undecided_why, ended, .. } => typed!(through_ms: Option<u64>, is_behind: bool, violations: u64, undecided_keys: u64, undecided_why: Option<String>, ended: Option<String>) } }
fn _2021(it: &whitewater::controller::notice::OnlineProgress) { let whitewater::controller::notice::OnlineProgress { through_ms: _, is_behind: _, violations: _, undecided_keys: _, undecided_why: _, ended: _ } = it; }
fn _2022(it: &whitewater::controller::notice::Progress) { match it { whitewater::controller::notice::Progress { at_ms, ok, fail, info, rate_per_s, leader, faults, online, .. } => typed!(at_ms: u64, ok: u64, fail: u64, info: u64, rate_per_s: u64, leader: Option<String>, faults: Vec<String>, online: Option<whitewater::controller::notice::OnlineProgress>) } }
fn _2023(it: &whitewater::controller::notice::Progress) { let whitewater::controller::notice::Progress { at_ms: _, ok: _, fail: _, info: _, rate_per_s: _, leader: _, faults: _, online: _ } = it; }
fn _2024(it: &whitewater::controller::notice::UnavailableFault) { match it { whitewater::controller::notice::UnavailableFault { kind, cause, remedy, .. } => typed!(kind: String, cause: String, remedy: String) } }
fn _2025(it: &whitewater::controller::notice::UnavailableFault) { let whitewater::controller::notice::UnavailableFault { kind: _, cause: _, remedy: _ } = it; }
fn _2026(a0: impl Into<PathBuf>) { whitewater::controller::set_program(a0) }
use whitewater::coverage as _;
const _: u64 = whitewater::coverage::AFTERMATH_MS;
fn _2029(it: &whitewater::coverage::KindCoverage) { match it { whitewater::coverage::KindCoverage { kind, injected, effective, overlapped, leader_changes, .. } => typed!(kind: String, injected: u64, effective: u64, overlapped: u64, leader_changes: u64) } }
fn _2030(it: &whitewater::coverage::KindCoverage) { let whitewater::coverage::KindCoverage { kind: _, injected: _, effective: _, overlapped: _, leader_changes: _ } = it; }
const _: fn(&histories::History) -> Vec<whitewater::coverage::KindCoverage> = whitewater::coverage::coverage;
use whitewater::criteria as _;
fn _2033(it: &whitewater::criteria::Criteria) { match it { whitewater::criteria::Criteria { model, analyses, initial, consistency, .. } => typed!(model: Option<checkers::ModelOptions>, analyses: Vec<checkers::Analysis>, initial: Option<histories::Value>, consistency: Vec<checkers::Consistency>) } }
fn _2034(it: &whitewater::criteria::Criteria) { let whitewater::criteria::Criteria { model: _, analyses: _, initial: _, consistency: _ } = it; }
use whitewater::diagnosis as _;
fn _2036(it: &whitewater::diagnosis::Cause) { match it { whitewater::diagnosis::Cause { name, title, evidence, operations, .. } => typed!(name: &'static str, title: String, evidence: Vec<String>, operations: Vec<u64>) } }
const _: fn(&histories::History, &checkers::Report) -> Vec<whitewater::diagnosis::Cause> = whitewater::diagnosis::diagnose;
use whitewater::interrupt as _;
const _: &str = whitewater::interrupt::STOP_FILE;
use whitewater::judge as _;
const _: &str = whitewater::judge::CAPTURE;
const _: &str = whitewater::judge::CUT_SHORT;
const _: &str = whitewater::judge::DISK;
const _: &str = whitewater::judge::DISTURBANCE;
fn _2045(it: &whitewater::judge::Judged) { match it { whitewater::judge::Judged { report, coverage, messages, elapsed_ms, .. } => typed!(report: checkers::Report, coverage: Vec<whitewater::coverage::KindCoverage>, messages: Option<histories::Value>, elapsed_ms: u64) } }
fn _2046(it: &whitewater::judge::Judged) { let whitewater::judge::Judged { report: _, coverage: _, messages: _, elapsed_ms: _ } = it; }
const _: &str = whitewater::judge::LEADER;
const _: &str = whitewater::roles::LEADER;
const _: &str = whitewater::judge::LOG_FAILURES;
const _: &str = whitewater::judge::NODES;
const _: &str = whitewater::judge::NODE_EXIT;
const _: &str = whitewater::judge::RECOVERY;
const _: &str = whitewater::judge::REPLICAS;
const _: &str = whitewater::judge::SQL;
const _: fn(&histories::History, &whitewater::criteria::Criteria, &checkers::Limits, &checkers::Cancel) -> Result<whitewater::judge::Judged, checkers::JudgeError> = whitewater::judge::judge;
const _: fn(&histories::History, &whitewater::plan::Plan) -> Result<whitewater::judge::Judged, String> = whitewater::judge::judge_by_plan;
const _: fn(&histories::History, &whitewater::judge::Judged) -> Vec<String> = whitewater::judge::lacking_kinds;
use whitewater::judge::of_maelstrom as _;
const _: &str = whitewater::judge::of_maelstrom::AVAILABILITY;
const _: &str = whitewater::judge::of_maelstrom::CONSISTENCY;
const _: &str = whitewater::judge::of_maelstrom::MESSAGES;
const _: &str = whitewater::judge::of_maelstrom::SETTLED;
const _: fn(&[histories::Event], &histories::Operations<'_>) -> Option<checkers::Check> = whitewater::judge::of_maelstrom::availability;
const _: fn(&[histories::Event]) -> Vec<checkers::Consistency> = whitewater::judge::of_maelstrom::consistency;
const _: fn(&[histories::Event]) -> Option<histories::Value> = whitewater::judge::of_maelstrom::messages;
const _: fn(&[histories::Event]) -> Option<String> = whitewater::judge::of_maelstrom::promised_while;
const _: fn(&[histories::Event]) -> Option<u64> = whitewater::judge::of_maelstrom::settled_index;
use whitewater::known as _;
fn _2069(it: &whitewater::known::Behaviour) { match it { whitewater::known::Behaviour { name, system, here, about, expect, check, some, none, before, rate, source, options, schedule, runs, .. } => typed!(name: String, system: String, here: String, about: String, expect: whitewater::known::Expect, check: String, some: Vec<String>, none: Vec<String>, before: String, rate: String, source: String, options: String, schedule: String, runs: u64) } }
fn _2070(it: &whitewater::known::Behaviour) { let whitewater::known::Behaviour { name: _, system: _, here: _, about: _, expect: _, check: _, some: _, none: _, before: _, rate: _, source: _, options: _, schedule: _, runs: _ } = it; }
numbered!(whitewater::known::Expect: Valid = 0, Without = 1, Invalid = 2);
fn _2072(it: &whitewater::known::Expect) { use whitewater::known::Expect as It; let (It::Valid | It::Without | It::Invalid) = it; }
fn _2073<'a>(it: &whitewater::known::Listed<'a>) { match it { whitewater::known::Listed { known, install, .. } => typed!(known: &'a whitewater::known::Behaviour, install: String) } }
fn _2074<'a>(it: &whitewater::known::Listed<'a>) { let whitewater::known::Listed { known: _, install: _ } = it; }
fn _2075(it: &whitewater::known::NamedSchedule) { match it { whitewater::known::NamedSchedule { name, toml, .. } => typed!(name: String, toml: String) } }
fn _2076(it: &whitewater::known::NamedSchedule) { let whitewater::known::NamedSchedule { name: _, toml: _ } = it; }
fn _2077(it: &whitewater::known::Row) { match it { whitewater::known::Row { known, status, reason, seed, made, elapsed_ms, folder, text, .. } => typed!(known: whitewater::known::Behaviour, status: whitewater::known::Status, reason: String, seed: Option<u64>, made: u64, elapsed_ms: u64, folder: Option<PathBuf>, text: Option<String>) } }
fn _2078(it: &whitewater::known::Row) { let whitewater::known::Row { known: _, status: _, reason: _, seed: _, made: _, elapsed_ms: _, folder: _, text: _ } = it; }
fn _2079<'a>(it: &whitewater::known::Search<'a>) { match it { whitewater::known::Search { table, behaviours, first_seed, runs, time_ms, folder, .. } => typed!(table: &'a whitewater::known::Table, behaviours: &'a [&'a whitewater::known::Behaviour], first_seed: u64, runs: Option<u64>, time_ms: Option<u64>, folder: &'a Path) } }
fn _2080<'a>(it: &whitewater::known::Search<'a>) { let whitewater::known::Search { table: _, behaviours: _, first_seed: _, runs: _, time_ms: _, folder: _ } = it; }
numbered!(whitewater::known::Status: AsKnown = 0, NotAsKnown = 1, Undecided = 2, Unavailable = 3, Failed = 4, Stopped = 5);
fn _2082(it: &whitewater::known::Status) { use whitewater::known::Status as It; let (It::AsKnown | It::NotAsKnown | It::Undecided | It::Unavailable | It::Failed | It::Stopped) = it; }
fn _2083(it: &whitewater::known::Table) { match it { whitewater::known::Table { schedules, behaviours, .. } => typed!(schedules: Vec<whitewater::known::NamedSchedule>, behaviours: Vec<whitewater::known::Behaviour>) } }
fn _2084(it: &whitewater::known::Table) { let whitewater::known::Table { schedules: _, behaviours: _ } = it; }
const _: fn(&[whitewater::known::Status], usize) -> whitewater::cli::exit::Exit = whitewater::known::exit;
const _: fn(&[whitewater::known::Row]) -> String = whitewater::known::render;
const _: fn(&[&whitewater::known::Behaviour]) -> String = whitewater::known::render_list;
const _: fn(&whitewater::known::Search<'_>, &whitewater::interrupt::Interrupt, &mut dyn FnMut(&whitewater::known::Row)) -> Result<Vec<whitewater::known::Row>, whitewater::store::StoreError> = whitewater::known::run;
use whitewater::online as _;
fn _2090(it: whitewater::online::Beside) -> whitewater::online::LiveCheck { it }
fn _2091(it: &whitewater::online::Findings) { match it { whitewater::online::Findings { checked_through, violation, violated_check, violations, undecided_keys, undecided_why, stopped, ended, .. } => typed!(checked_through: Option<histories::Point>, violation: Option<String>, violated_check: Option<&'static str>, violations: u64, undecided_keys: u64, undecided_why: Option<String>, stopped: bool, ended: Option<String>) } }
fn _2092(it: &whitewater::online::Findings) { let whitewater::online::Findings { checked_through: _, violation: _, violated_check: _, violations: _, undecided_keys: _, undecided_why: _, stopped: _, ended: _ } = it; }
const _: fn(whitewater::judge::Judged, &whitewater::online::Findings) -> whitewater::judge::Judged = whitewater::online::confirm;
use whitewater::plan as _;
fn _2095(it: &whitewater::plan::CheckPlan) { match it { whitewater::plan::CheckPlan { model, consistency, availability, time_limit_ms, memory_limit_mib, keep_going, .. } => typed!(model: String, consistency: Vec<String>, availability: Option<maelstrom::Availability>, time_limit_ms: u64, memory_limit_mib: u64, keep_going: bool) } }
fn _2096(it: &whitewater::plan::CheckPlan) { let whitewater::plan::CheckPlan { model: _, consistency: _, availability: _, time_limit_ms: _, memory_limit_mib: _, keep_going: _ } = it; }
numbered!(whitewater::plan::DiskKind: Strict = 0, Ordered = 1);
fn _2098(it: &whitewater::plan::DiskKind) { use whitewater::plan::DiskKind as It; let (It::Strict | It::Ordered) = it; }
fn _2099(it: &whitewater::plan::FaultPlan) { match it { whitewater::plan::FaultPlan { profile, required, must_have, explicit, interval_ms, duration_ms, overlap_max, quiet_start_ms, quiet_end_ms, recovery_limit_ms, kinds, scenarios, .. } => typed!(profile: faults::Profile, required: bool, must_have: BTreeSet<faults::Kind>, explicit: bool, interval_ms: u64, duration_ms: u64, overlap_max: u32, quiet_start_ms: u64, quiet_end_ms: u64, recovery_limit_ms: u64, kinds: BTreeMap<faults::Kind, u32>, scenarios: Option<whitewater::plan::ScenarioPlan>) } }
fn _2100(it: &whitewater::plan::FaultPlan) { let whitewater::plan::FaultPlan { profile: _, required: _, must_have: _, explicit: _, interval_ms: _, duration_ms: _, overlap_max: _, quiet_start_ms: _, quiet_end_ms: _, recovery_limit_ms: _, kinds: _, scenarios: _ } = it; }
numbered!(whitewater::plan::HistoryFormat: Jsonl = 0, Binary = 1);
fn _2102(it: &whitewater::plan::HistoryFormat) { use whitewater::plan::HistoryFormat as It; let (It::Jsonl | It::Binary) = it; }
numbered!(whitewater::plan::NetworkBackend: Switch = 0, Bridge = 1);
fn _2104(it: &whitewater::plan::NetworkBackend) { use whitewater::plan::NetworkBackend as It; let (It::Switch | It::Bridge) = it; }
fn _2105(it: &whitewater::plan::NetworkPlan) { match it { whitewater::plan::NetworkPlan { backend, pcap, pcap_frame_bytes_max, .. } => typed!(backend: whitewater::plan::NetworkBackend, pcap: bool, pcap_frame_bytes_max: u32) } }
fn _2106(it: &whitewater::plan::NetworkPlan) { let whitewater::plan::NetworkPlan { backend: _, pcap: _, pcap_frame_bytes_max: _ } = it; }
const _: u32 = whitewater::plan::PLAN_VERSION;
fn _2108(it: &whitewater::plan::Plan) { match it { whitewater::plan::Plan { version, seed, duration_ms, sandbox, disk_faults, disk, history_format, network, system, workload, faults, check, maelstrom, schedule, .. } => typed!(version: u32, seed: u64, duration_ms: u64, sandbox: whitewater::plan::SandboxMode, disk_faults: bool, disk: whitewater::plan::DiskKind, history_format: whitewater::plan::HistoryFormat, network: whitewater::plan::NetworkPlan, system: whitewater::plan::SystemPlan, workload: whitewater::plan::WorkloadPlan, faults: whitewater::plan::FaultPlan, check: whitewater::plan::CheckPlan, maelstrom: Option<maelstrom::MaelstromOptions>, schedule: faults::Schedule) } }
fn _2109(it: &whitewater::plan::Plan) { let whitewater::plan::Plan { version: _, seed: _, duration_ms: _, sandbox: _, disk_faults: _, disk: _, history_format: _, network: _, system: _, workload: _, faults: _, check: _, maelstrom: _, schedule: _ } = it; }
fn _2110(it: whitewater::plan::PlanError) -> systems::Problem { it }
numbered!(whitewater::plan::SandboxMode: Auto = 0, Plain = 1);
fn _2112(it: &whitewater::plan::SandboxMode) { use whitewater::plan::SandboxMode as It; let (It::Auto | It::Plain) = it; }
fn _2113(it: &whitewater::plan::ScenarioPlan) { match it { whitewater::plan::ScenarioPlan { among, timing, scenes, .. } => typed!(among: BTreeSet<faults::Scenario>, timing: faults::Timing, scenes: Vec<faults::Scene>) } }
fn _2114(it: &whitewater::plan::ScenarioPlan) { let whitewater::plan::ScenarioPlan { among: _, timing: _, scenes: _ } = it; }
fn _2115(it: &whitewater::plan::SystemPlan) { match it { whitewater::plan::SystemPlan { name, nodes, hosts, docker, data_dir, keep_data, log_limit_mib, bugs, binary, versions, options, client_options, here, definition, .. } => typed!(name: String, nodes: Vec<faults::Name>, hosts: Vec<cluster::remote::Host>, docker: Option<String>, data_dir: Option<PathBuf>, keep_data: bool, log_limit_mib: Option<u64>, bugs: Vec<String>, binary: Option<PathBuf>, versions: Vec<whitewater::plan::VersionPlan>, options: BTreeMap<String, String>, client_options: BTreeMap<String, String>, here: Option<PathBuf>, definition: Option<Arc<systems::Definition>>) } }
fn _2116(it: &whitewater::plan::SystemPlan) { let whitewater::plan::SystemPlan { name: _, nodes: _, hosts: _, docker: _, data_dir: _, keep_data: _, log_limit_mib: _, bugs: _, binary: _, versions: _, options: _, client_options: _, here: _, definition: _ } = it; }
fn _2117(it: &whitewater::plan::VersionPlan) { match it { whitewater::plan::VersionPlan { name, binary, .. } => typed!(name: String, binary: Option<PathBuf>) } }
fn _2118(it: &whitewater::plan::VersionPlan) { let whitewater::plan::VersionPlan { name: _, binary: _ } = it; }
fn _2119(it: &whitewater::plan::WorkloadPlan) { match it { whitewater::plan::WorkloadPlan { name, clients, rate_per_s, rate_thousandths, settle_ms, keys, ops_per_key, values, timeout_ms, transactions, mix, .. } => typed!(name: String, clients: u64, rate_per_s: u64, rate_thousandths: u64, settle_ms: u64, keys: u64, ops_per_key: u64, values: String, timeout_ms: u64, transactions: workloads::TransactionOptions, mix: workloads::Mix) } }
fn _2120(it: &whitewater::plan::WorkloadPlan) { let whitewater::plan::WorkloadPlan { name: _, clients: _, rate_per_s: _, rate_thousandths: _, settle_ms: _, keys: _, ops_per_key: _, values: _, timeout_ms: _, transactions: _, mix: _ } = it; }
const _: fn(&whitewater::cli::args::PlanArgs, Option<u64>, u64) -> Result<whitewater::plan::Plan, whitewater::plan::PlanError> = whitewater::plan::make;
use whitewater::plan::of_maelstrom as _;
const _: [faults::Kind; 10] = whitewater::plan::of_maelstrom::KINDS;
const _: &str = whitewater::plan::of_maelstrom::SYSTEM;
const _: fn(&whitewater::plan::Plan, u64) -> Result<whitewater::plan::Plan, whitewater::plan::PlanError> = whitewater::plan::reseed;
const _: fn(&mut whitewater::plan::Plan, &str) -> Result<(), whitewater::plan::PlanError> = whitewater::plan::set_schedule;
use whitewater::programs as _;
fn _2128(it: &whitewater::programs::Found) { match it { whitewater::programs::Found { path, subcommand, version, .. } => typed!(path: Option<PathBuf>, subcommand: Option<String>, version: Option<String>) } }
fn _2129(it: &whitewater::programs::Found) { let whitewater::programs::Found { path: _, subcommand: _, version: _ } = it; }
fn _2130(it: &whitewater::programs::Missing) { match it { whitewater::programs::Missing { cause, remedy, .. } => typed!(cause: String, remedy: Option<String>) } }
fn _2131(it: &whitewater::programs::Missing) { let whitewater::programs::Missing { cause: _, remedy: _ } = it; }
const _: fn(&systems::Definition, Option<&Path>, &Path) -> Result<whitewater::programs::Found, whitewater::programs::Missing> = whitewater::programs::find;
const _: fn(&systems::Definition, &whitewater::plan::VersionPlan, &Path) -> Result<whitewater::programs::Found, whitewater::programs::Missing> = whitewater::programs::find_version;
const _: fn(&[String], &Path) -> Option<PathBuf> = whitewater::programs::first_of;
const _: fn(&systems::Definition, Option<&Path>) -> Result<(whitewater::programs::Found, Vec<String>), whitewater::programs::Missing> = whitewater::programs::on_hosts;
use whitewater::rate as _;
fn _2137(it: &whitewater::rate::Rate) { match it { whitewater::rate::Rate { failed, runs, .. } => typed!(failed: u64, runs: u64) } }
fn _2138(it: &whitewater::rate::Rate) { let whitewater::rate::Rate { failed: _, runs: _ } = it; }
use whitewater::reports as _;
use whitewater::reports::context as _;
const _: fn(&histories::FaultSpan) -> String = whitewater::reports::context::describe_fault;
const _: fn(&histories::Operation) -> String = whitewater::reports::context::describe_operation;
const _: fn(&[histories::FaultSpan], u64, u64) -> Vec<&histories::FaultSpan> = whitewater::reports::context::faults_between;
const _: fn(&[(u64, String, i64)], u64) -> Option<(&str, i64)> = whitewater::reports::context::leader_at;
const _: fn(&histories::History) -> Vec<(u64, String, i64)> = whitewater::reports::context::leaders;
use whitewater::reports::html as _;
fn _2147<'a>(it: &whitewater::reports::html::Input<'a>) { match it { whitewater::reports::html::Input { plan, history, report, folder, replay_command, checked_in_ms, unavailable, .. } => typed!(plan: &'a whitewater::plan::Plan, history: &'a histories::History, report: &'a checkers::Report, folder: &'a str, replay_command: &'a str, checked_in_ms: Option<u64>, unavailable: &'a [whitewater::controller::notice::UnavailableFault]) } }
fn _2148<'a>(it: &whitewater::reports::html::Input<'a>) { let whitewater::reports::html::Input { plan: _, history: _, report: _, folder: _, replay_command: _, checked_in_ms: _, unavailable: _ } = it; }
const _: fn(&whitewater::reports::html::Input<'_>) -> String = whitewater::reports::html::render;
use whitewater::reports::json as _;
fn _2151<'a>(it: &whitewater::reports::json::Document<'a>) { match it { whitewater::reports::json::Document { verdict, reason, causes, operations, keys, elapsed_ms, checks, operation_types, faults, versions, messages, counterexample, transactions, run, .. } => typed!(verdict: checkers::Verdict, reason: Option<&'a str>, causes: Vec<whitewater::diagnosis::Cause>, operations: u64, keys: u64, elapsed_ms: u64, checks: &'a [checkers::Check], operation_types: Vec<whitewater::reports::operations::OperationType>, faults: &'a [whitewater::coverage::KindCoverage], versions: Vec<whitewater::versions::VersionSpan>, messages: Option<serde_json::Value>, counterexample: Option<&'a checkers::Counterexample>, transactions: Vec<whitewater::reports::transactions::Transaction>, run: Option<whitewater::reports::json::RunDocument<'a>>) } }
fn _2152<'a>(it: &whitewater::reports::json::Document<'a>) { let whitewater::reports::json::Document { verdict: _, reason: _, causes: _, operations: _, keys: _, elapsed_ms: _, checks: _, operation_types: _, faults: _, versions: _, messages: _, counterexample: _, transactions: _, run: _ } = it; }
fn _2153<'a>(it: &whitewater::reports::json::RunDocument<'a>) { match it { whitewater::reports::json::RunDocument { folder, seed, replay, failure, stopped, online_violation, unavailable, .. } => typed!(folder: String, seed: u64, replay: String, failure: Option<&'a str>, stopped: bool, online_violation: Option<&'a str>, unavailable: &'a [whitewater::controller::notice::UnavailableFault]) } }
fn _2154<'a>(it: &whitewater::reports::json::RunDocument<'a>) { let whitewater::reports::json::RunDocument { folder: _, seed: _, replay: _, failure: _, stopped: _, online_violation: _, unavailable: _ } = it; }
fn _2155(a0: &impl serde::Serialize) -> String { whitewater::reports::json::to_text(a0) }
use whitewater::reports::junit as _;
const _: fn(&[whitewater::campaign::RunSummary]) -> Result<String, quick_junit::SerializeError> = whitewater::reports::junit::render;
const _: fn(&whitewater::campaign::Summary) -> Result<String, quick_junit::SerializeError> = whitewater::reports::junit::render_campaign;
const _: fn(&[whitewater::known::Row]) -> Result<String, quick_junit::SerializeError> = whitewater::reports::junit::render_known;
const _: fn(&[whitewater::zoo::Row]) -> Result<String, quick_junit::SerializeError> = whitewater::reports::junit::render_zoo;
use whitewater::reports::lamport as _;
use whitewater::reports::messages as _;
const _: fn(&histories::Value) -> serde_json::Value = whitewater::reports::messages::json;
const _: fn(Option<&histories::Value>) -> String = whitewater::reports::messages::lines;
use whitewater::reports::operations as _;
fn _2166(it: &whitewater::reports::operations::OperationType) { match it { whitewater::reports::operations::OperationType { f, ok, fail, info, latency, .. } => typed!(f: String, ok: u64, fail: u64, info: u64, latency: Option<checkers::Latency>) } }
fn _2167(it: &whitewater::reports::operations::OperationType) { let whitewater::reports::operations::OperationType { f: _, ok: _, fail: _, info: _, latency: _ } = it; }
const _: fn(&histories::History) -> Vec<whitewater::reports::operations::OperationType> = whitewater::reports::operations::by_type;
const _: fn(&[whitewater::reports::operations::OperationType]) -> String = whitewater::reports::operations::table;
use whitewater::reports::progress as _;
fn _2171(a0: impl Display) { whitewater::reports::progress::say(a0) }
use whitewater::reports::terminal as _;
const _: usize = whitewater::reports::terminal::COLUMNS;
const _: fn(&str, &str) -> String = whitewater::reports::terminal::hanging;
const _: fn(&str) -> std::borrow::Cow<'_, str> = whitewater::reports::terminal::harmless;
const _: fn(&str) -> std::borrow::Cow<'_, str> = whitewater::reports::terminal::harmless_json;
const _: fn(&str) -> String = whitewater::reports::terminal::one_line;
const _: fn(&str) -> String = whitewater::reports::terminal::one_message;
const _: fn(&str, usize) -> std::borrow::Cow<'_, str> = whitewater::reports::terminal::shortened;
const _: fn(&str) -> usize = whitewater::reports::terminal::width;
use whitewater::reports::text as _;
fn _2182<'a>(it: &whitewater::reports::text::Context<'a>) { match it { whitewater::reports::text::Context { run, report, again, stopped, at_violation, failure, unavailable, .. } => typed!(run: Option<String>, report: Option<String>, again: Option<String>, stopped: bool, at_violation: bool, failure: Option<&'a str>, unavailable: &'a [whitewater::controller::notice::UnavailableFault]) } }
fn _2183<'a>(it: &whitewater::reports::text::Context<'a>) { let whitewater::reports::text::Context { run: _, report: _, again: _, stopped: _, at_violation: _, failure: _, unavailable: _ } = it; }
const _: fn(&checkers::Report, Option<&str>) -> String = whitewater::reports::text::headline;
const _: fn(&[whitewater::controller::notice::UnavailableFault]) -> Option<String> = whitewater::reports::text::not_tried;
const _: fn(&whitewater::judge::Judged, &histories::History, &whitewater::reports::text::Context<'_>) -> String = whitewater::reports::text::render;
const _: fn(&checkers::Counterexample) -> Vec<String> = whitewater::reports::text::still_holds;
use whitewater::reports::transactions as _;
fn _2189(it: &whitewater::reports::transactions::Transaction) { match it { whitewater::reports::transactions::Transaction { index, statements, operation, .. } => typed!(index: u64, statements: Vec<String>, operation: histories::Operation) } }
fn _2190(it: &whitewater::reports::transactions::Transaction) { let whitewater::reports::transactions::Transaction { index: _, statements: _, operation: _ } = it; }
fn _2191<'a>(it: &whitewater::reports::transactions::Violation<'a>) { match it { whitewater::reports::transactions::Violation { anomaly, transactions, .. } => typed!(anomaly: &'a checkers::Anomaly, transactions: Vec<whitewater::reports::transactions::Transaction>) } }
fn _2192<'a>(it: &whitewater::reports::transactions::Violation<'a>) { let whitewater::reports::transactions::Violation { anomaly: _, transactions: _ } = it; }
const _: fn(&whitewater::Outcome) -> Vec<String> = whitewater::reports::write;
use whitewater::roles as _;
fn _2195(it: &whitewater::roles::Leader) { match it { whitewater::roles::Leader { at_ns, node, term, .. } => typed!(at_ns: u64, node: Option<String>, term: Option<u64>) } }
fn _2196(it: &whitewater::roles::Leader) { let whitewater::roles::Leader { at_ns: _, node: _, term: _ } = it; }
const _: &str = whitewater::roles::ROLE;
fn _2198(it: &whitewater::roles::Rivals) { match it { whitewater::roles::Rivals { from_ns, to_ns, nodes, .. } => typed!(from_ns: u64, to_ns: u64, nodes: Vec<String>) } }
fn _2199(it: &whitewater::roles::Rivals) { let whitewater::roles::Rivals { from_ns: _, to_ns: _, nodes: _ } = it; }
fn _2200(it: &whitewater::roles::Role) { match it { whitewater::roles::Role { at_ns, node, answers, leads, term, follows, .. } => typed!(at_ns: u64, node: String, answers: bool, leads: bool, term: Option<u64>, follows: Option<String>) } }
fn _2201(it: &whitewater::roles::Role) { let whitewater::roles::Role { at_ns: _, node: _, answers: _, leads: _, term: _, follows: _ } = it; }
fn _2202(it: &whitewater::roles::Roles) { match it { whitewater::roles::Roles { leaders, said, terms_are_kept, .. } => typed!(leaders: Vec<whitewater::roles::Leader>, said: Vec<whitewater::roles::Role>, terms_are_kept: bool) } }
fn _2203(it: &whitewater::roles::Roles) { let whitewater::roles::Roles { leaders: _, said: _, terms_are_kept: _ } = it; }
const _: fn(&whitewater::plan::Plan, &Path, &whitewater::interrupt::Interrupt, &mut dyn FnMut(&whitewater::controller::notice::Notice)) -> Result<whitewater::Outcome, whitewater::store::StoreError> = whitewater::run;
use whitewater::signature as _;
fn _2206(it: &whitewater::signature::Signature) { match it { whitewater::signature::Signature { system, workload, pattern, cause, .. } => typed!(system: String, workload: String, pattern: String, cause: String) } }
use whitewater::store as _;
const _: &str = whitewater::store::DEFAULT_STORE;
fn _2209(it: &whitewater::store::StoreError) { use whitewater::store::StoreError as It; match it { It::Io { action, path, source, .. } => typed!(action: &'static str, path: PathBuf, source: std::io::Error), It::NotARun { 0: _0, .. } => typed!(_0: PathBuf), It::Plan { 0: _0, .. } => typed!(_0: whitewater::plan::PlanError), _ => {} } }
fn _2210(it: &whitewater::store::StoreError) { use whitewater::store::StoreError as It; let (It::Io { action: _, path: _, source: _ } | It::NotARun(_) | It::Plan(_)) = it; }
const _: fn(&Path) -> Result<(), whitewater::store::StoreError> = whitewater::store::create_dir_all;
const _: fn(&Path) -> PathBuf = whitewater::store::history_in;
use whitewater::versions as _;
const _: &str = whitewater::versions::VERSION;
fn _2215(it: &whitewater::versions::VersionSpan) { match it { whitewater::versions::VersionSpan { node, version, from_ms, to_ms, .. } => typed!(node: String, version: String, from_ms: u64, to_ms: Option<u64>) } }
fn _2216(it: &whitewater::versions::VersionSpan) { let whitewater::versions::VersionSpan { node: _, version: _, from_ms: _, to_ms: _ } = it; }
const _: fn(&[whitewater::versions::VersionSpan]) -> Vec<(&str, String)> = whitewater::versions::told;
const _: fn(&[whitewater::versions::VersionSpan], u64) -> Option<String> = whitewater::versions::told_at;
const _: fn(&histories::History) -> Vec<whitewater::versions::VersionSpan> = whitewater::versions::versions;
use whitewater::violations as _;
use whitewater::zoo as _;
numbered!(whitewater::zoo::Method: Recipes = 0, Drawn = 1, DrawnFixed = 2);
fn _2223(it: &whitewater::zoo::Method) { use whitewater::zoo::Method as It; let (It::Recipes | It::Drawn | It::DrawnFixed) = it; }
fn _2224(it: &whitewater::zoo::Row) { match it { whitewater::zoo::Row { bug, breaks, source, options, schedule, status, reason, seed, runs, elapsed_ms, counterexample_operations, folder, text, .. } => typed!(bug: &'static str, breaks: &'static str, source: &'static str, options: &'static str, schedule: Option<&'static str>, status: whitewater::zoo::Status, reason: Option<String>, seed: Option<u64>, runs: u64, elapsed_ms: u64, counterexample_operations: Option<usize>, folder: Option<PathBuf>, text: Option<String>) } }
fn _2225(it: &whitewater::zoo::Row) { let whitewater::zoo::Row { bug: _, breaks: _, source: _, options: _, schedule: _, status: _, reason: _, seed: _, runs: _, elapsed_ms: _, counterexample_operations: _, folder: _, text: _ } = it; }
numbered!(whitewater::zoo::Status: Found = 0, Missed = 1, NotBlamed = 2, Blamed = 3, Unavailable = 4, Failed = 5, Stopped = 6);
fn _2227(it: &whitewater::zoo::Status) { use whitewater::zoo::Status as It; let (It::Found | It::Missed | It::NotBlamed | It::Blamed | It::Unavailable | It::Failed | It::Stopped) = it; }
fn _2228<'a>(it: &whitewater::zoo::Zoo<'a>) { match it { whitewater::zoo::Zoo { bugs, correct, first_seed, seeds_max, time_ms, folder, .. } => typed!(bugs: &'a [raft_kv::Bug], correct: bool, first_seed: u64, seeds_max: u64, time_ms: u64, folder: &'a Path) } }
fn _2229<'a>(it: &whitewater::zoo::Zoo<'a>) { let whitewater::zoo::Zoo { bugs: _, correct: _, first_seed: _, seeds_max: _, time_ms: _, folder: _ } = it; }
const _: fn(&[whitewater::zoo::Row], usize) -> whitewater::cli::exit::Exit = whitewater::zoo::exit;
const _: fn(&[whitewater::zoo::Row]) -> String = whitewater::zoo::render;
const _: fn(&whitewater::zoo::Zoo<'_>, &whitewater::interrupt::Interrupt, &mut dyn FnMut(&whitewater::zoo::Row)) -> Result<Vec<whitewater::zoo::Row>, whitewater::store::StoreError> = whitewater::zoo::run;
const _: fn(&whitewater::zoo::Zoo<'_>, whitewater::zoo::Method, u64, &whitewater::interrupt::Interrupt, &mut dyn FnMut(&whitewater::zoo::Row)) -> Result<Vec<whitewater::zoo::Row>, whitewater::store::StoreError> = whitewater::zoo::search;
const _: fn(&Path) -> Result<Vec<whitewater::store::RunFolder>, whitewater::store::StoreError> = <whitewater::store::RunFolder>::list;
const _: fn(&Path) -> Result<whitewater::plan::Plan, whitewater::plan::PlanError> = <whitewater::plan::Plan>::read;
const _: fn(&Path) -> Result<whitewater::store::RunFolder, whitewater::store::StoreError> = <whitewater::store::RunFolder>::open;
const _: fn(&Path, &whitewater::plan::Plan) -> Result<whitewater::store::RunFolder, whitewater::store::StoreError> = <whitewater::store::RunFolder>::create;
const _: fn(&[&str], u64) -> Result<whitewater::plan::Plan, whitewater::plan::PlanError> = <whitewater::plan::Plan>::from_options;
const _: fn(&[histories::Event]) -> whitewater::roles::Roles = <whitewater::roles::Roles>::among;
const _: fn(&histories::History) -> whitewater::roles::Roles = <whitewater::roles::Roles>::of;
const _: fn(&mut whitewater::online::LiveCheck, &whitewater::controller::notice::Notice, &mut dyn FnMut(&whitewater::controller::notice::Notice)) = <whitewater::online::LiveCheck>::pass_on;
const _: fn(&mut whitewater::rate::Rate, bool) = <whitewater::rate::Rate>::add;
const _: fn(&mut whitewater::reports::progress::Display, &whitewater::controller::notice::Notice) = <whitewater::reports::progress::Display>::show;
const _: fn(&str, &str) -> Result<whitewater::criteria::Criteria, String> = <whitewater::criteria::Criteria>::of_workload;
const _: fn(&str, &str, &str) -> Result<whitewater::criteria::Criteria, String> = <whitewater::criteria::Criteria>::of_run;
const _: fn(&whitewater::Outcome) -> Option<String> = <whitewater::Outcome>::text;
const _: fn(&whitewater::Outcome) -> Option<whitewater::signature::Signature> = <whitewater::signature::Signature>::of_run;
const _: fn(&whitewater::Outcome) -> String = <whitewater::Outcome>::name;
const _: fn(&whitewater::Outcome) -> String = <whitewater::Outcome>::replay_command;
const _: fn(&whitewater::Outcome) -> String = <whitewater::Outcome>::shown_path;
const _: fn(&whitewater::Outcome) -> checkers::Verdict = <whitewater::Outcome>::verdict;
const _: fn(&whitewater::Outcome) -> whitewater::cli::exit::Exit = <whitewater::Outcome>::exit;
const _: fn(&whitewater::campaign::Failure) -> &'static str = <whitewater::campaign::Failure>::status;
const _: fn(&whitewater::campaign::Failure) -> String = <whitewater::campaign::Failure>::describe;
const _: fn(&whitewater::campaign::Failure) -> bool = <whitewater::campaign::Failure>::is_seen;
const _: fn(&whitewater::campaign::RunSummary) -> String = <whitewater::campaign::RunSummary>::message;
const _: fn(&whitewater::coverage::KindCoverage) -> bool = <whitewater::coverage::KindCoverage>::is_exercised;
const _: fn(&whitewater::criteria::Criteria) -> bool = <whitewater::criteria::Criteria>::has_transactions;
const _: fn(&whitewater::criteria::Criteria) -> bool = <whitewater::criteria::Criteria>::is_of_bank;
const _: fn(&whitewater::criteria::Criteria) -> bool = <whitewater::criteria::Criteria>::needs_numbers;
const _: fn(&whitewater::interrupt::Interrupt) -> bool = <whitewater::interrupt::Interrupt>::asked;
const _: fn(&whitewater::interrupt::Interrupt, Option<&Path>) = <whitewater::interrupt::Interrupt>::set_run;
const _: fn(&whitewater::known::Behaviour) -> Option<Result<PathBuf, String>> = <whitewater::known::Behaviour>::fetch;
const _: fn(&whitewater::known::Behaviour) -> String = <whitewater::known::Behaviour>::install;
const _: fn(&whitewater::known::Behaviour) -> String = <whitewater::known::Behaviour>::run_options;
const _: fn(&whitewater::plan::FaultPlan) -> bool = <whitewater::plan::FaultPlan>::are_asked_for;
const _: fn(&whitewater::plan::Plan) -> Result<(), whitewater::plan::PlanError> = <whitewater::plan::Plan>::validate;
const _: fn(&whitewater::plan::Plan) -> Result<whitewater::criteria::Criteria, String> = <whitewater::criteria::Criteria>::of_plan;
const _: fn(&whitewater::plan::Plan) -> String = <whitewater::plan::Plan>::to_toml;
const _: fn(&whitewater::plan::Plan, &whitewater::store::RunFolder) -> whitewater::online::LiveCheck = <whitewater::online::LiveCheck>::start;
const _: fn(&whitewater::plan::SystemPlan) -> Result<Arc<systems::Definition>, whitewater::plan::PlanError> = <whitewater::plan::SystemPlan>::definition;
const _: fn(&whitewater::plan::SystemPlan) -> Result<workloads::clients::ClientOptions, whitewater::plan::PlanError> = <whitewater::plan::SystemPlan>::client;
const _: fn(&whitewater::plan::SystemPlan) -> bool = <whitewater::plan::SystemPlan>::is_here;
const _: fn(&whitewater::programs::Found, &str) -> bool = <whitewater::programs::Found>::is_from;
const _: fn(&whitewater::reports::lamport::Diagram) -> &'static str = <whitewater::reports::lamport::Diagram>::title;
const _: fn(&whitewater::reports::lamport::Diagram) -> bool = <whitewater::reports::lamport::Diagram>::ends_in_violation;
const _: fn(&whitewater::reports::lamport::Diagram) -> maud::Markup = <whitewater::reports::lamport::Diagram>::svg;
const _: fn(&whitewater::reports::progress::Display) = <whitewater::reports::progress::Display>::finish;
const _: fn(&whitewater::reports::transactions::Transaction) -> String = <whitewater::reports::transactions::Transaction>::title;
const _: fn(&whitewater::roles::Roles) -> Vec<u64> = <whitewater::roles::Roles>::changes_ns;
const _: fn(&whitewater::roles::Roles) -> Vec<whitewater::roles::Rivals> = <whitewater::roles::Roles>::rivals;
const _: fn(&whitewater::store::RunFolder) -> PathBuf = <whitewater::store::RunFolder>::capture_path;
const _: fn(&whitewater::store::RunFolder) -> PathBuf = <whitewater::store::RunFolder>::ledger_path;
const _: fn(&whitewater::store::RunFolder) -> PathBuf = <whitewater::store::RunFolder>::messages_path;
const _: fn(&whitewater::store::RunFolder) -> PathBuf = <whitewater::store::RunFolder>::plan_path;
const _: fn(&whitewater::store::RunFolder) -> PathBuf = <whitewater::store::RunFolder>::report_path;
const _: fn(&whitewater::store::RunFolder) -> PathBuf = <whitewater::store::RunFolder>::verdict_path;
const _: fn(&whitewater::store::RunFolder) -> Result<whitewater::plan::Plan, whitewater::store::StoreError> = <whitewater::store::RunFolder>::plan;
const _: fn(&whitewater::store::RunFolder, &str) -> PathBuf = <whitewater::store::RunFolder>::node_path;
const _: fn(&whitewater::store::RunFolder, &str, &[u8]) -> Result<(), whitewater::store::StoreError> = <whitewater::store::RunFolder>::write;
const _: fn(&whitewater::store::RunFolder, histories::Encoding) -> PathBuf = <whitewater::store::RunFolder>::history_path;
const _: fn() -> Result<whitewater::known::Table, whitewater::plan::PlanError> = <whitewater::known::Table>::builtin;
const _: fn() -> std::io::Result<whitewater::interrupt::Interrupt> = <whitewater::interrupt::Interrupt>::listen;
const _: fn(String) -> whitewater::controller::notice::Failure = <whitewater::controller::notice::Failure>::unavailable;
const _: fn(checkers::ModelOptions) -> whitewater::criteria::Criteria = <whitewater::criteria::Criteria>::of_model;
const _: fn(u64) -> whitewater::reports::progress::Display = <whitewater::reports::progress::Display>::new;
const _: fn(whitewater::campaign::Shard, u64) -> bool = <whitewater::campaign::Shard>::owns;
const _: fn(whitewater::cli::exit::Exit) -> u8 = <whitewater::cli::exit::Exit>::code;
const _: fn(whitewater::cli::exit::Exit, whitewater::cli::exit::Exit) -> whitewater::cli::exit::Exit = <whitewater::cli::exit::Exit>::worse;
const _: fn(whitewater::known::Expect) -> &'static str = <whitewater::known::Expect>::name;
const _: fn(whitewater::known::Status) -> &'static str = <whitewater::known::Status>::name;
const _: fn(whitewater::online::LiveCheck) -> whitewater::online::Findings = <whitewater::online::LiveCheck>::finish;
const _: fn(whitewater::rate::Rate) -> (f64, f64) = <whitewater::rate::Rate>::interval;
const _: fn(whitewater::rate::Rate) -> String = <whitewater::rate::Rate>::with_interval;
const _: fn(whitewater::rate::Rate) -> u64 = <whitewater::rate::Rate>::runs_to_rule_out;
const _: fn(whitewater::rate::Rate, f64) -> Option<bool> = <whitewater::rate::Rate>::reaches;
const _: fn(whitewater::store::RunFolder) -> Result<(), whitewater::store::StoreError> = <whitewater::store::RunFolder>::remove;
const _: fn(whitewater::zoo::Status) -> &'static str = <whitewater::zoo::Status>::name;
const _: for<'s> fn(&'s whitewater::Outcome) -> Option<&'s str> = <whitewater::Outcome>::why_not_made;
const _: for<'s> fn(&'s whitewater::interrupt::Interrupt) -> &'s checkers::Cancel = <whitewater::interrupt::Interrupt>::check;
const _: for<'s> fn(&'s whitewater::known::Table, &str) -> Result<&'s whitewater::known::Behaviour, whitewater::plan::PlanError> = <whitewater::known::Table>::by_name;
const _: for<'s> fn(&'s whitewater::plan::Plan) -> &'s [faults::Scene] = <whitewater::plan::Plan>::scenes;
const _: for<'s> fn(&'s whitewater::plan::SystemPlan) -> &'s Path = <whitewater::plan::SystemPlan>::here;
const _: for<'s> fn(&'s whitewater::roles::Roles, u64) -> Option<&'s whitewater::roles::Leader> = <whitewater::roles::Roles>::leader_at;
const _: for<'s> fn(&'s whitewater::store::RunFolder) -> &'s Path = <whitewater::store::RunFolder>::path;
fn _2316(a0: Option<u64>, a1: impl Fn(&str) -> Option<String>) -> Result<Option<whitewater::campaign::Shard>, String> { <whitewater::campaign::Shard>::from_variables(a0, a1) }
fn _2317(a0: impl std::io::BufRead, a1: Option<&checkers::Report>) -> Option<whitewater::reports::lamport::Diagram> { <whitewater::reports::lamport::Diagram>::read(a0, a1) }
fn _2318(it: String) -> impl From<whitewater::campaign::Shard> { it }
fn _2319(it: cluster::Backend) -> impl From<whitewater::plan::NetworkBackend> { it }
fn _2320(it: histories::Encoding) -> impl From<whitewater::plan::HistoryFormat> { it }
fn _2321(it: std::process::ExitCode) -> impl From<whitewater::cli::End> + From<whitewater::cli::exit::Exit> { it }
fn _2322(it: whitewater::Outcome) -> impl Debug + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe { it }
fn _2323(it: whitewater::campaign::CampaignError) -> impl Debug + Display + From<systems::Problem> + From<whitewater::store::StoreError> + Send + Sync + Unpin + std::error::Error { it }
fn _2324(it: whitewater::campaign::CellSummary) -> impl Clone + Debug + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _2325(it: whitewater::campaign::Failure) -> impl Clone + Debug + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _2326(it: whitewater::campaign::RunSummary) -> impl Clone + Debug + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _2327(it: whitewater::campaign::Shard) -> impl Clone + Copy + Debug + Display + Eq + Ord + PartialEq + PartialOrd + RefUnwindSafe + Send + Sync + TryFrom<String, Error = String> + Unpin + UnwindSafe + serde::Serialize + std::str::FromStr<Err = String> { it }
fn _2328(it: whitewater::campaign::Summary) -> impl Clone + Debug + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _2329(it: whitewater::campaign::Untried) -> impl Clone + Debug + Default + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _2330(it: whitewater::certificates::FileError) -> impl Debug + Display + Send + Sync + Unpin + std::error::Error { it }
fn _2331(it: whitewater::certificates::WriteError) -> impl Debug + Display + From<whitewater::certificates::FileError> + Send + Sync + Unpin + std::error::Error { it }
fn _2332(it: whitewater::cli::End) -> impl Debug + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe { it }
fn _2333(it: whitewater::cli::args::BisectArgs) -> impl Clone + Debug + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + clap::Args + clap::FromArgMatches { it }
fn _2334(it: whitewater::cli::args::CampaignArgs) -> impl Clone + Debug + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + clap::Args + clap::FromArgMatches { it }
fn _2335(it: whitewater::cli::args::CheckArgs) -> impl Clone + Debug + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + clap::Args + clap::FromArgMatches { it }
fn _2336(it: whitewater::cli::args::Cli) -> impl Debug + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + clap::Args + clap::CommandFactory + clap::FromArgMatches + clap::Parser { it }
fn _2337(it: whitewater::cli::args::Command) -> impl Debug + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + clap::FromArgMatches + clap::Subcommand { it }
fn _2338(it: whitewater::cli::args::ConvertArgs) -> impl Clone + Debug + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + clap::Args + clap::FromArgMatches { it }
fn _2339(it: whitewater::cli::args::DoctorArgs) -> impl Clone + Debug + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + clap::Args + clap::FromArgMatches { it }
fn _2340(it: whitewater::cli::args::Engine) -> impl Clone + Copy + Debug + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + clap::ValueEnum { it }
fn _2341(it: whitewater::cli::args::FailedCasArg) -> impl Clone + Copy + Debug + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + clap::ValueEnum { it }
fn _2342(it: whitewater::cli::args::HealArgs) -> impl Clone + Debug + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + clap::Args + clap::FromArgMatches { it }
fn _2343(it: whitewater::cli::args::HealPlace) -> impl Clone + Debug + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + clap::Args + clap::FromArgMatches { it }
fn _2344(it: whitewater::cli::args::InitArgs) -> impl Clone + Debug + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + clap::Args + clap::FromArgMatches { it }
fn _2345(it: whitewater::cli::args::InitClient) -> impl Clone + Copy + Debug + Display + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + clap::ValueEnum + std::str::FromStr<Err = String> { it }
fn _2346(it: whitewater::cli::args::JobsArgs) -> impl Clone + Debug + Default + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + clap::Args + clap::FromArgMatches { it }
fn _2347(it: whitewater::cli::args::KeysArg) -> impl Clone + Copy + Debug + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + clap::ValueEnum { it }
fn _2348(it: whitewater::cli::args::KnownArgs) -> impl Clone + Debug + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + clap::Args + clap::FromArgMatches { it }
fn _2349(it: whitewater::cli::args::LimitArgs) -> impl Clone + Debug + Default + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + clap::Args + clap::FromArgMatches { it }
fn _2350(it: whitewater::cli::args::MergeArgs) -> impl Clone + Debug + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + clap::Args + clap::FromArgMatches { it }
fn _2351(it: whitewater::cli::args::MixArgs) -> impl Clone + Debug + Default + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + clap::Args + clap::FromArgMatches { it }
fn _2352(it: whitewater::cli::args::NilReadsArg) -> impl Clone + Copy + Debug + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + clap::ValueEnum { it }
fn _2353(it: whitewater::cli::args::OutputArgs) -> impl Clone + Debug + Default + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + clap::Args + clap::FromArgMatches { it }
fn _2354(it: whitewater::cli::args::PlanArgs) -> impl Clone + Debug + Default + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + clap::Args + clap::FromArgMatches { it }
fn _2355(it: whitewater::cli::args::ReplayArgs) -> impl Clone + Debug + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + clap::Args + clap::FromArgMatches { it }
fn _2356(it: whitewater::cli::args::RetentionArgs) -> impl Clone + Debug + Default + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + clap::Args + clap::FromArgMatches { it }
fn _2357(it: whitewater::cli::args::RunArgs) -> impl Clone + Debug + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + clap::Args + clap::FromArgMatches { it }
fn _2358(it: whitewater::cli::args::RunFilter) -> impl Clone + Debug + Default + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + clap::Args + clap::FromArgMatches { it }
fn _2359(it: whitewater::cli::args::RunsArgs) -> impl Clone + Debug + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + clap::Args + clap::FromArgMatches { it }
fn _2360(it: whitewater::cli::args::ScenarioArgs) -> impl Clone + Debug + Default + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + clap::Args + clap::FromArgMatches { it }
fn _2361(it: whitewater::cli::args::ShrinkArgs) -> impl Clone + Debug + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + clap::Args + clap::FromArgMatches { it }
fn _2362(it: whitewater::cli::args::SpreadArgs) -> impl Clone + Debug + Default + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + clap::Args + clap::FromArgMatches { it }
fn _2363(it: whitewater::cli::args::StoreArgs) -> impl Clone + Debug + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + clap::Args + clap::FromArgMatches { it }
fn _2364(it: whitewater::cli::args::SummaryArgs) -> impl Clone + Debug + Default + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + clap::Args + clap::FromArgMatches { it }
fn _2365(it: whitewater::cli::args::SystemsArgs) -> impl Clone + Debug + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + clap::Args + clap::FromArgMatches { it }
fn _2366(it: whitewater::cli::args::TransactionArgs) -> impl Clone + Debug + Default + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + clap::Args + clap::FromArgMatches { it }
fn _2367(it: whitewater::cli::args::ZooArgs) -> impl Clone + Debug + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + clap::Args + clap::FromArgMatches { it }
fn _2368(it: whitewater::cli::exit::Exit) -> impl Clone + Copy + Debug + Eq + From<checkers::Verdict> + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _2369(it: whitewater::cli::maelstrom::MaelstromArgs) -> impl Clone + Debug + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + clap::Args + clap::FromArgMatches { it }
fn _2370(it: whitewater::controller::Conducted) -> impl Debug + Default + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe { it }
fn _2371(it: whitewater::controller::notice::Failure) -> impl Clone + Debug + Eq + From<String> + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _2372(it: whitewater::controller::notice::Notice) -> impl Clone + Debug + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _2373(it: whitewater::controller::notice::OnlineProgress) -> impl Clone + Debug + Default + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _2374(it: whitewater::controller::notice::Progress) -> impl Clone + Debug + Default + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _2375(it: whitewater::controller::notice::UnavailableFault) -> impl Clone + Debug + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _2376(it: whitewater::coverage::KindCoverage) -> impl Clone + Debug + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _2377(it: whitewater::criteria::Criteria) -> impl Clone + Debug + Default + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe { it }
fn _2378(it: whitewater::diagnosis::Cause) -> impl Clone + Debug + Display + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _2379(it: whitewater::interrupt::Interrupt) -> impl Clone + Debug + Default + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe { it }
fn _2380(it: whitewater::judge::Judged) -> impl Debug + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe { it }
fn _2381(it: whitewater::known::Behaviour) -> impl Clone + Debug + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _2382(it: whitewater::known::Expect) -> impl Clone + Copy + Debug + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _2383(it: whitewater::known::NamedSchedule) -> impl Clone + Debug + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe { it }
fn _2384(it: whitewater::known::Row) -> impl Clone + Debug + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _2385(it: whitewater::known::Status) -> impl Clone + Copy + Debug + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _2386(it: whitewater::known::Table) -> impl Clone + Debug + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe { it }
fn _2387(it: whitewater::online::Findings) -> impl Clone + Debug + Default + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe { it }
fn _2388(it: whitewater::online::LiveCheck) -> impl Debug + Send + Sync + Unpin { it }
fn _2389(it: whitewater::plan::CheckPlan) -> impl Clone + Debug + Default + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _2390(it: whitewater::plan::DiskKind) -> impl Clone + Copy + Debug + Default + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + clap::ValueEnum + serde::Serialize { it }
fn _2391(it: whitewater::plan::FaultPlan) -> impl Clone + Debug + Default + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _2392(it: whitewater::plan::HistoryFormat) -> impl Clone + Copy + Debug + Default + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + clap::ValueEnum + serde::Serialize { it }
fn _2393(it: whitewater::plan::NetworkBackend) -> impl Clone + Copy + Debug + Default + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + clap::ValueEnum + serde::Serialize { it }
fn _2394(it: whitewater::plan::NetworkPlan) -> impl Clone + Debug + Default + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _2395(it: whitewater::plan::Plan) -> impl Clone + Debug + Default + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _2396(it: whitewater::plan::SandboxMode) -> impl Clone + Copy + Debug + Default + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _2397(it: whitewater::plan::ScenarioPlan) -> impl Clone + Debug + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _2398(it: whitewater::plan::SystemPlan) -> impl Clone + Debug + Default + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _2399(it: whitewater::plan::VersionPlan) -> impl Clone + Debug + Default + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _2400(it: whitewater::plan::WorkloadPlan) -> impl Clone + Debug + Default + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _2401(it: whitewater::programs::Found) -> impl Clone + Debug + Default + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe { it }
fn _2402(it: whitewater::programs::Missing) -> impl Clone + Debug + Display + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + std::error::Error { it }
fn _2403(it: whitewater::rate::Rate) -> impl Clone + Copy + Debug + Default + Display + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _2404(it: whitewater::reports::lamport::Diagram) -> impl Debug + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe { it }
fn _2405(it: whitewater::reports::operations::OperationType) -> impl Debug + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _2406(it: whitewater::reports::progress::Display) -> impl Debug + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe { it }
fn _2407(it: whitewater::reports::transactions::Transaction) -> impl Debug + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _2408(it: whitewater::roles::Leader) -> impl Clone + Debug + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe { it }
fn _2409(it: whitewater::roles::Rivals) -> impl Clone + Debug + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe { it }
fn _2410(it: whitewater::roles::Role) -> impl Clone + Debug + Display + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe { it }
fn _2411(it: whitewater::roles::Roles) -> impl Clone + Debug + Default + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe { it }
fn _2412(it: whitewater::signature::Signature) -> impl Clone + Debug + Display + Eq + Ord + PartialEq + PartialOrd + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _2413(it: whitewater::store::RunFolder) -> impl Clone + Debug + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe { it }
fn _2414(it: whitewater::store::StoreError) -> impl Debug + Display + From<systems::Problem> + Send + Sync + Unpin + std::error::Error { it }
fn _2415(it: whitewater::versions::VersionSpan) -> impl Clone + Debug + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _2416(it: whitewater::violations::Violations) -> impl Debug + Default + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe { it }
fn _2417(it: whitewater::zoo::Method) -> impl Clone + Copy + Debug + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe { it }
fn _2418(it: whitewater::zoo::Row) -> impl Clone + Debug + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _2419(it: whitewater::zoo::Status) -> impl Clone + Copy + Debug + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _2420<'a>() -> fn(&'a [checkers::Check], &histories::History) -> Option<whitewater::reports::transactions::Violation<'a>> { <whitewater::reports::transactions::Violation<'a>>::first }
fn _2421<'a>() -> fn(&'a whitewater::Outcome) -> whitewater::reports::json::Document<'a> { <whitewater::reports::json::Document<'a>>::of_run }
fn _2422<'a>() -> fn(&'a whitewater::judge::Judged) -> whitewater::reports::json::Document<'a> { <whitewater::reports::json::Document<'a>>::of_check }
fn _2423<'a>() -> fn(&whitewater::reports::transactions::Violation<'a>) -> String { <whitewater::reports::transactions::Violation<'a>>::title }
fn _2424<'a>() -> fn(whitewater::reports::json::Document<'a>, &histories::History) -> whitewater::reports::json::Document<'a> { <whitewater::reports::json::Document<'a>>::with_history }
fn _2425<'a>(it: whitewater::campaign::Campaign<'a>) -> impl Debug + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe { it }
fn _2426<'a>(it: whitewater::known::Listed<'a>) -> impl Clone + Debug + From<&'a whitewater::known::Behaviour> + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _2427<'a>(it: whitewater::known::Search<'a>) -> impl Debug + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe { it }
fn _2428<'a>(it: whitewater::reports::html::Input<'a>) -> impl Clone + Copy + Debug + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe { it }
fn _2429<'a>(it: whitewater::reports::json::Document<'a>) -> impl Debug + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _2430<'a>(it: whitewater::reports::json::RunDocument<'a>) -> impl Debug + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _2431<'a>(it: whitewater::reports::text::Context<'a>) -> impl Debug + Default + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe { it }
fn _2432<'a>(it: whitewater::reports::transactions::Violation<'a>) -> impl Debug + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe { it }
fn _2433<'a>(it: whitewater::zoo::Zoo<'a>) -> impl Debug + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe { it }
fn _2434<'de>(it: whitewater::campaign::CellSummary) -> impl serde::de::Deserialize<'de> { it }
fn _2435<'de>(it: whitewater::campaign::Failure) -> impl serde::de::Deserialize<'de> { it }
fn _2436<'de>(it: whitewater::campaign::RunSummary) -> impl serde::de::Deserialize<'de> { it }
fn _2437<'de>(it: whitewater::campaign::Shard) -> impl serde::de::Deserialize<'de> { it }
fn _2438<'de>(it: whitewater::campaign::Summary) -> impl serde::de::Deserialize<'de> { it }
fn _2439<'de>(it: whitewater::campaign::Untried) -> impl serde::de::Deserialize<'de> { it }
fn _2440<'de>(it: whitewater::cli::exit::Exit) -> impl serde::de::Deserialize<'de> { it }
fn _2441<'de>(it: whitewater::controller::notice::Failure) -> impl serde::de::Deserialize<'de> { it }
fn _2442<'de>(it: whitewater::controller::notice::Notice) -> impl serde::de::Deserialize<'de> { it }
fn _2443<'de>(it: whitewater::controller::notice::OnlineProgress) -> impl serde::de::Deserialize<'de> { it }
fn _2444<'de>(it: whitewater::controller::notice::Progress) -> impl serde::de::Deserialize<'de> { it }
fn _2445<'de>(it: whitewater::controller::notice::UnavailableFault) -> impl serde::de::Deserialize<'de> { it }
fn _2446<'de>(it: whitewater::known::Behaviour) -> impl serde::de::Deserialize<'de> { it }
fn _2447<'de>(it: whitewater::known::Expect) -> impl serde::de::Deserialize<'de> { it }
fn _2448<'de>(it: whitewater::known::NamedSchedule) -> impl serde::de::Deserialize<'de> { it }
fn _2449<'de>(it: whitewater::known::Table) -> impl serde::de::Deserialize<'de> { it }
fn _2450<'de>(it: whitewater::plan::CheckPlan) -> impl serde::de::Deserialize<'de> where whitewater::plan::CheckPlan: Default { it }
fn _2451<'de>(it: whitewater::plan::DiskKind) -> impl serde::de::Deserialize<'de> { it }
fn _2452<'de>(it: whitewater::plan::FaultPlan) -> impl serde::de::Deserialize<'de> where whitewater::plan::FaultPlan: Default { it }
fn _2453<'de>(it: whitewater::plan::HistoryFormat) -> impl serde::de::Deserialize<'de> { it }
fn _2454<'de>(it: whitewater::plan::NetworkBackend) -> impl serde::de::Deserialize<'de> { it }
fn _2455<'de>(it: whitewater::plan::NetworkPlan) -> impl serde::de::Deserialize<'de> where whitewater::plan::NetworkPlan: Default { it }
fn _2456<'de>(it: whitewater::plan::Plan) -> impl serde::de::Deserialize<'de> where whitewater::plan::Plan: Default { it }
fn _2457<'de>(it: whitewater::plan::SandboxMode) -> impl serde::de::Deserialize<'de> { it }
fn _2458<'de>(it: whitewater::plan::ScenarioPlan) -> impl serde::de::Deserialize<'de> { it }
fn _2459<'de>(it: whitewater::plan::SystemPlan) -> impl serde::de::Deserialize<'de> where whitewater::plan::SystemPlan: Default { it }
fn _2460<'de>(it: whitewater::plan::VersionPlan) -> impl serde::de::Deserialize<'de> where whitewater::plan::VersionPlan: Default { it }
fn _2461<'de>(it: whitewater::plan::WorkloadPlan) -> impl serde::de::Deserialize<'de> where whitewater::plan::WorkloadPlan: Default { it }
fn _2462<'de>(it: whitewater::rate::Rate) -> impl serde::de::Deserialize<'de> { it }
fn _2463<'de>(it: whitewater::signature::Signature) -> impl serde::de::Deserialize<'de> { it }
const _: u64 = workloads::ACCOUNTS;
const _: [&dyn workloads::Workload; 15] = workloads::ALL;
const _: &workloads::ByWeight = &workloads::APPEND;
const _: &workloads::ByWeight = &workloads::BANK;
const _: &workloads::ByWeight = &workloads::BROADCAST;
const _: &workloads::ByWeight = &workloads::COUNTER;
fn _2470<Me: workloads::Client>(it: Me) -> impl Send { it }
fn _2471(_: &dyn workloads::Client) {  }
fn _2472<Me: workloads::Client>() -> fn(&mut Me, u64) { <Me as workloads::Client>::open }
fn _2473<'a, Me: workloads::Client>() -> fn(&'a mut Me) -> std::pin::Pin<Box<dyn Future<Output = ()> + Send + 'a>> { <Me as workloads::Client>::get_ready }
fn _2474<'a, Me: workloads::Client>() -> fn(&'a mut Me) -> std::pin::Pin<Box<dyn Future<Output = ()> + Send + 'a>> { <Me as workloads::Client>::idle }
fn _2475<Me: workloads::Client>() -> fn(&Me, &str) -> bool { <Me as workloads::Client>::has }
fn _2476<'a, Me: workloads::Client>() -> fn(&'a mut Me, &'a workloads::Invocation) -> std::pin::Pin<Box<dyn Future<Output = workloads::Completion> + Send + 'a>> { <Me as workloads::Client>::invoke }
fn _2477<Me: workloads::Client>() -> fn(&Me) -> histories::Position { <Me as workloads::Client>::position }
fn _2478<Me: workloads::Client>() -> fn(&mut Me, Option<&str>, bool) -> bool { <Me as workloads::Client>::keep_to }
fn _2479() { struct Mine<Me>(Me); impl<Me> workloads::Client for Mine<Me> where Self: Send { fn open(self: &mut Self, _: u64) { panic!() } fn invoke<'a>(self: &'a mut Self, _: &'a workloads::Invocation) -> std::pin::Pin<Box<dyn Future<Output = workloads::Completion> + Send + 'a>> { panic!() } } }
fn _2480(it: &workloads::Completion) { match it { workloads::Completion { outcome, node, path, error, .. } => typed!(outcome: workloads::Outcome, node: Option<Arc<str>>, path: Vec<Arc<str>>, error: Option<Arc<str>>) } }
fn _2481(it: &workloads::Completion) { let workloads::Completion { outcome: _, node: _, path: _, error: _ } = it; }
fn _2482(it: &workloads::Context) { match it { workloads::Context { client, clients, keys, .. } => typed!(client: u32, clients: u32, keys: Arc<workloads::KeyRing>) } }
fn _2483(it: &workloads::Context) { let workloads::Context { client: _, clients: _, keys: _ } = it; }
const _: &workloads::Locks = &workloads::FENCED_LOCK;
const _: usize = workloads::FINAL_READS_MAX;
fn _2486<Me: workloads::Generator>(it: Me) -> impl Send { it }
fn _2487(_: &dyn workloads::Generator) {  }
fn _2488<Me: workloads::Generator>() -> fn(&mut Me, &workloads::Context) -> workloads::Invocation { <Me as workloads::Generator>::next }
fn _2489<Me: workloads::Generator>() -> fn(&mut Me, &workloads::Invocation, &workloads::Outcome) { <Me as workloads::Generator>::observe }
fn _2490<Me: workloads::Generator>() -> fn(&mut Me, &workloads::Invocation, &str) { <Me as workloads::Generator>::observe_error }
fn _2491<Me: workloads::Generator>() -> fn(&mut Me, &workloads::Context) -> Option<workloads::Invocation> { <Me as workloads::Generator>::next_final }
fn _2492<Me: workloads::Generator>() -> fn(&mut Me, workloads::Mix) { <Me as workloads::Generator>::set_mix }
fn _2493() { struct Mine<Me>(Me); impl<Me> workloads::Generator for Mine<Me> where Self: Send { fn next(self: &mut Self, _: &workloads::Context) -> workloads::Invocation { panic!() } fn observe(self: &mut Self, _: &workloads::Invocation, _: &workloads::Outcome) { panic!() } } }
const _: i64 = workloads::INITIAL_BALANCE;
fn _2495(it: &workloads::Invocation) { match it { workloads::Invocation { f, key, value, .. } => typed!(f: Arc<str>, key: Option<histories::Value>, value: histories::Value) } }
fn _2496(it: &workloads::Invocation) { let workloads::Invocation { f: _, key: _, value: _ } = it; }
fn _2497(it: maelstrom::workloads::Operation) -> workloads::Invocation { it }
numbered!(workloads::KeyChoice: Skewed = 0, Uniform = 1);
fn _2499(it: &workloads::KeyChoice) { use workloads::KeyChoice as It; let (It::Skewed | It::Uniform) = it; }
fn _2500(it: &workloads::Kv) { match it { workloads::Kv => {} } }
fn _2501(it: &workloads::Kv) { let workloads::Kv = it; }
const _: &workloads::ByWeight = &workloads::LEADER_ELECTION;
const _: &workloads::Transactions = &workloads::LIST_APPEND;
const _: &workloads::Locks = &workloads::LOCK;
fn _2505(it: &workloads::Mix) { match it { workloads::Mix { read_percent, value_bytes, .. } => typed!(read_percent: Option<u64>, value_bytes: u64) } }
fn _2506(it: &workloads::Mix) { let workloads::Mix { read_percent: _, value_bytes: _ } = it; }
fn _2507(it: &workloads::Options) { match it { workloads::Options { keys, ops_per_key, values, .. } => typed!(keys: u64, ops_per_key: u64, values: workloads::Values) } }
fn _2508(it: &workloads::Options) { let workloads::Options { keys: _, ops_per_key: _, values: _ } = it; }
fn _2509(it: &workloads::Outcome) { use workloads::Outcome as It; match it { It::Ok { 0: _0, .. } => typed!(_0: histories::Value), It::Fail => {}, It::Info => {}, _ => {} } }
fn _2510(it: &workloads::Outcome) { use workloads::Outcome as It; let (It::Ok(_) | It::Fail | It::Info) = it; }
const _: &workloads::ByWeight = &workloads::QUEUE;
const _: &workloads::Transactions = &workloads::RW_REGISTER;
fn _2513(it: &workloads::Register) { match it { workloads::Register => {} } }
fn _2514(it: &workloads::Register) { let workloads::Register = it; }
const _: &workloads::ByWeight = &workloads::SET;
const _: u64 = workloads::SLOTS_MAX;
fn _2517(it: &workloads::TransactionOptions) { match it { workloads::TransactionOptions { steps_min, steps_max, read_only_percent, key_choice, .. } => typed!(steps_min: u64, steps_max: u64, read_only_percent: Option<u64>, key_choice: workloads::KeyChoice) } }
fn _2518(it: &workloads::TransactionOptions) { let workloads::TransactionOptions { steps_min: _, steps_max: _, read_only_percent: _, key_choice: _ } = it; }
const _: &workloads::ByWeight = &workloads::UNIQUE_IDS;
fn _2520(it: &workloads::UnknownValues) { match it { workloads::UnknownValues { text, .. } => typed!(text: String) } }
fn _2521(it: &workloads::UnknownValues) { let workloads::UnknownValues { text: _ } = it; }
fn _2522(it: &workloads::UnknownWorkload) { match it { workloads::UnknownWorkload { name, .. } => typed!(name: String) } }
fn _2523(it: &workloads::UnknownWorkload) { let workloads::UnknownWorkload { name: _ } = it; }
fn _2524(it: &workloads::Values) { use workloads::Values as It; match it { It::Unique => {}, It::Few { 0: _0, .. } => typed!(_0: u64), _ => {} } }
fn _2525(it: &workloads::Values) { use workloads::Values as It; let (It::Unique | It::Few(_)) = it; }
fn _2526(it: &workloads::Watch) { match it { workloads::Watch => {} } }
fn _2527(it: &workloads::Watch) { let workloads::Watch = it; }
fn _2528<Me: workloads::Workload>(it: Me) -> impl Sync + Debug { it }
fn _2529(_: &dyn workloads::Workload) {  }
fn _2530<Me: workloads::Workload>() -> fn(&Me) -> &'static str { <Me as workloads::Workload>::name }
fn _2531<Me: workloads::Workload>() -> fn(&Me) -> Option<&'static str> { <Me as workloads::Workload>::model }
fn _2532<Me: workloads::Workload>() -> fn(&Me) -> &'static [&'static str] { <Me as workloads::Workload>::checks }
fn _2533<Me: workloads::Workload>() -> fn(&Me) -> Option<histories::Value> { <Me as workloads::Workload>::initial }
fn _2534<Me: workloads::Workload>() -> fn(&Me) -> Option<&'static str> { <Me as workloads::Workload>::read }
fn _2535<Me: workloads::Workload>() -> fn(&Me, &workloads::Invocation) -> bool { <Me as workloads::Workload>::is_read }
fn _2536<Me: workloads::Workload>() -> fn(&Me) -> bool { <Me as workloads::Workload>::has_pure_reads }
fn _2537<Me: workloads::Workload>() -> fn(&Me) -> Vec<&'static str> { <Me as workloads::Workload>::operations }
fn _2538<Me: workloads::Workload>() -> fn(&Me) -> &'static [&'static str] { <Me as workloads::Workload>::optional }
fn _2539<Me: workloads::Workload>() -> fn(&Me) -> workloads::Options { <Me as workloads::Workload>::defaults }
fn _2540<Me: workloads::Workload>() -> fn(&Me, u64, &workloads::Context, &workloads::Options) -> Box<dyn workloads::Generator> { <Me as workloads::Workload>::generator }
fn _2541<Me: workloads::Workload>() -> fn(&Me) -> bool { <Me as workloads::Workload>::has_mix }
fn _2542<Me: workloads::Workload>() -> fn(&Me) -> bool { <Me as workloads::Workload>::has_text_values }
fn _2543<Me: workloads::Workload>() -> fn(&Me, u64, &workloads::Context, &workloads::TransactionOptions) -> Option<Box<dyn workloads::Generator>> { <Me as workloads::Workload>::transactions }
fn _2544<Me: workloads::Workload>() -> fn(&Me, &workloads::KeyRing) -> Vec<workloads::Invocation> { <Me as workloads::Workload>::final_reads }
fn _2545<Me: workloads::Workload>() -> fn(&Me, &workloads::Invocation, &workloads::Outcome) -> bool { <Me as workloads::Workload>::is_unfinished }
fn _2546() { struct Mine<Me>(Me); impl<Me> workloads::Workload for Mine<Me> where Self: Sync + Debug { fn name(self: &Self) -> &'static str { panic!() } fn model(self: &Self) -> Option<&'static str> { panic!() } fn read(self: &Self) -> Option<&'static str> { panic!() } fn operations(self: &Self) -> Vec<&'static str> { panic!() } fn defaults(self: &Self) -> workloads::Options { panic!() } fn generator(self: &Self, _: u64, _: &workloads::Context, _: &workloads::Options) -> Box<dyn workloads::Generator> { panic!() } } }
const _: fn(&str) -> Result<&'static dyn workloads::Workload, workloads::UnknownWorkload> = workloads::by_name;
use workloads::clients as _;
fn _2549(it: &workloads::clients::ClientError) { match it { workloads::clients::ClientError { 0: _0, .. } => typed!(_0: String) } }
fn _2550(it: &workloads::clients::ClientError) { let workloads::clients::ClientError(_) = it; }
fn _2551(it: &workloads::clients::ClientOptions) { use workloads::clients::ClientOptions as It; match it { It::RaftKv { 0: _0, .. } => typed!(_0: workloads::clients::raft_kv::RaftKvOptions), It::Http { 0: _0, .. } => typed!(_0: workloads::clients::http::HttpOptions), It::Etcd { 0: _0, .. } => typed!(_0: workloads::clients::etcd::EtcdOptions), It::Redis { 0: _0, .. } => typed!(_0: workloads::clients::redis::RedisOptions), It::Zookeeper { 0: _0, .. } => typed!(_0: workloads::clients::zookeeper::ZookeeperOptions), It::Postgres { 0: _0, .. } => typed!(_0: workloads::clients::postgres::PostgresOptions), It::Program { 0: _0, .. } => typed!(_0: workloads::clients::program::ProgramOptions), It::Mysql { 0: _0, .. } => typed!(_0: workloads::clients::mysql::MysqlOptions), _ => {} } }
fn _2552(it: &workloads::clients::ClientOptions) { use workloads::clients::ClientOptions as It; let (It::RaftKv(_) | It::Http(_) | It::Etcd(_) | It::Redis(_) | It::Zookeeper(_) | It::Postgres(_) | It::Program(_) | It::Mysql(_)) = it; }
numbered!(workloads::clients::Data: Register = 0, Kv = 1, Set = 2, List = 3, Queue = 4, Counter = 5, Lock = 6, FencedLock = 7, Bank = 8, Watch = 9, Lists = 10, Registers = 11);
fn _2554(it: &workloads::clients::Data) { use workloads::clients::Data as It; let (It::Register | It::Kv | It::Set | It::List | It::Queue | It::Counter | It::Lock | It::FencedLock | It::Bank | It::Watch | It::Lists | It::Registers) = it; }
fn _2555<Me: workloads::clients::Factory>(it: Me) -> impl Send + Sync { it }
fn _2556(_: &dyn workloads::clients::Factory) {  }
fn _2557<Me: workloads::clients::Factory>() -> fn(&Me, u32) -> Box<dyn workloads::Client> { <Me as workloads::clients::Factory>::client }
fn _2558() { struct Mine<Me>(Me); impl<Me> workloads::clients::Factory for Mine<Me> where Self: Send + Sync { fn client(self: &Self, _: u32) -> Box<dyn workloads::Client> { panic!() } } }
fn _2559(it: &workloads::clients::Node) { match it { workloads::clients::Node { name, address, .. } => typed!(name: Arc<str>, address: std::net::SocketAddr) } }
fn _2560(it: &workloads::clients::Node) { let workloads::clients::Node { name: _, address: _ } = it; }
fn _2561(it: &workloads::clients::Setting) { match it { workloads::clients::Setting { seed, nodes, workload, timeout_ms, complaints, log_folder, .. } => typed!(seed: u64, nodes: Arc<[workloads::clients::Node]>, workload: Arc<str>, timeout_ms: u64, complaints: workloads::clients::Complaints, log_folder: PathBuf) } }
fn _2562(it: &workloads::clients::Setting) { let workloads::clients::Setting { seed: _, nodes: _, workload: _, timeout_ms: _, complaints: _, log_folder: _ } = it; }
fn _2563(it: &workloads::clients::UnservedWorkload) { match it { workloads::clients::UnservedWorkload { workload, .. } => typed!(workload: String) } }
fn _2564(it: &workloads::clients::UnservedWorkload) { let workloads::clients::UnservedWorkload { workload: _ } = it; }
use workloads::clients::etcd as _;
fn _2566(it: &workloads::clients::etcd::EtcdOptions) { match it { workloads::clients::etcd::EtcdOptions { data, timeout_ms, serializable, lease_ttl_s, keep_leases, check_tokens, fail_pause_ms, .. } => typed!(data: workloads::clients::Data, timeout_ms: u64, serializable: bool, lease_ttl_s: u64, keep_leases: bool, check_tokens: bool, fail_pause_ms: u64) } }
fn _2567(it: &workloads::clients::etcd::EtcdOptions) { let workloads::clients::etcd::EtcdOptions { data: _, timeout_ms: _, serializable: _, lease_ttl_s: _, keep_leases: _, check_tokens: _, fail_pause_ms: _ } = it; }
use workloads::clients::http as _;
fn _2569(it: &workloads::clients::http::Answer) { match it { workloads::clients::http::Answer { status, has, lacks, matches, ok, is, to, .. } => typed!(status: u16, has: Option<String>, lacks: Option<String>, matches: Option<workloads::Pattern>, ok: Option<workloads::clients::http::Source>, is: Option<workloads::clients::http::Meaning>, to: Option<workloads::clients::http::Source>) } }
fn _2570(it: &workloads::clients::http::Answer) { let workloads::clients::http::Answer { status: _, has: _, lacks: _, matches: _, ok: _, is: _, to: _ } = it; }
fn _2571(it: &workloads::clients::http::HttpOptions) { match it { workloads::clients::http::HttpOptions { headers, node, redirects_max, fail_pause_ms, answers, position, as_of, operations, .. } => typed!(headers: BTreeMap<String, String>, node: workloads::clients::http::NodeChoice, redirects_max: u32, fail_pause_ms: u64, answers: Vec<workloads::clients::http::Answer>, position: Option<workloads::clients::http::PositionSource>, as_of: Option<workloads::clients::http::PositionSource>, operations: BTreeMap<String, workloads::clients::http::Operation>) } }
fn _2572(it: &workloads::clients::http::HttpOptions) { let workloads::clients::http::HttpOptions { headers: _, node: _, redirects_max: _, fail_pause_ms: _, answers: _, position: _, as_of: _, operations: _ } = it; }
numbered!(workloads::clients::http::Meaning: Fail = 0, Info = 1, Redirect = 2);
fn _2574(it: &workloads::clients::http::Meaning) { use workloads::clients::http::Meaning as It; let (It::Fail | It::Info | It::Redirect) = it; }
fn _2575(it: &workloads::clients::http::Next) { use workloads::clients::http::Next as It; match it { It::Line { 0: _0, .. } => typed!(_0: bytes::Bytes), It::Nothing => {}, It::Ended { 0: _0, .. } => typed!(_0: String), _ => {} } }
fn _2576(it: &workloads::clients::http::Next) { use workloads::clients::http::Next as It; let (It::Line(_) | It::Nothing | It::Ended(_)) = it; }
numbered!(workloads::clients::http::NodeChoice: Any = 0, Own = 1, First = 2);
fn _2578(it: &workloads::clients::http::NodeChoice) { use workloads::clients::http::NodeChoice as It; let (It::Any | It::Own | It::First) = it; }
fn _2579(it: &workloads::clients::http::Operation) { match it { workloads::clients::http::Operation { method, path, headers, json, body, node, result, answers, position, as_of, stale, after, keep, .. } => typed!(method: String, path: String, headers: BTreeMap<String, String>, json: Option<serde_json::Value>, body: Option<String>, node: Option<workloads::clients::http::NodeChoice>, result: Option<workloads::clients::http::ResultKind>, answers: Vec<workloads::clients::http::Answer>, position: Option<workloads::clients::http::PositionSource>, as_of: Option<workloads::clients::http::PositionSource>, stale: Option<workloads::clients::http::StaleForm>, after: Option<String>, keep: BTreeMap<String, workloads::clients::http::Source>) } }
fn _2580(it: &workloads::clients::http::Operation) { let workloads::clients::http::Operation { method: _, path: _, headers: _, json: _, body: _, node: _, result: _, answers: _, position: _, as_of: _, stale: _, after: _, keep: _ } = it; }
fn _2581(it: &workloads::clients::http::PositionSource) { use workloads::clients::http::PositionSource as It; match it { It::Pointer { 0: _0, .. } => typed!(_0: String), It::Pattern { 0: _0, .. } => typed!(_0: workloads::Pattern), It::Header { 0: _0, .. } => typed!(_0: String), _ => {} } }
fn _2582(it: &workloads::clients::http::PositionSource) { use workloads::clients::http::PositionSource as It; let (It::Pointer(_) | It::Pattern(_) | It::Header(_)) = it; }
fn _2583(it: &workloads::clients::http::Reply) { use workloads::clients::http::Reply as It; match it { It::NotSent { 0: _0, .. } => typed!(_0: String), It::Lost { 0: _0, .. } => typed!(_0: String), It::Answer { status, location, body, .. } => typed!(status: u16, location: Option<String>, body: bytes::Bytes), _ => {} } }
fn _2584(it: &workloads::clients::http::Reply) { use workloads::clients::http::Reply as It; let (It::NotSent(_) | It::Lost(_) | It::Answer { status: _, location: _, body: _ }) = it; }
fn _2585(it: &workloads::clients::http::Request) { match it { workloads::clients::http::Request { method, path, headers, body, .. } => typed!(method: hyper::Method, path: String, headers: Vec<(String, String)>, body: bytes::Bytes) } }
fn _2586(it: &workloads::clients::http::Request) { let workloads::clients::http::Request { method: _, path: _, headers: _, body: _ } = it; }
numbered!(workloads::clients::http::ResultKind: Number = 0, Text = 1, Truth = 2);
fn _2588(it: &workloads::clients::http::ResultKind) { use workloads::clients::http::ResultKind as It; let (It::Number | It::Text | It::Truth) = it; }
fn _2589(it: &workloads::clients::http::Source) { use workloads::clients::http::Source as It; match it { It::Nil => {}, It::True => {}, It::False => {}, It::Body => {}, It::Pointer { 0: _0, .. } => typed!(_0: String), It::Base64 { 0: _0, .. } => typed!(_0: String), It::Pattern { 0: _0, .. } => typed!(_0: workloads::Pattern), _ => {} } }
fn _2590(it: &workloads::clients::http::Source) { use workloads::clients::http::Source as It; let (It::Nil | It::True | It::False | It::Body | It::Pointer(_) | It::Base64(_) | It::Pattern(_)) = it; }
fn _2591(it: &workloads::clients::http::StaleForm) { match it { workloads::clients::http::StaleForm { path, headers, json, body, .. } => typed!(path: Option<String>, headers: BTreeMap<String, String>, json: Option<serde_json::Value>, body: Option<String>) } }
fn _2592(it: &workloads::clients::http::StaleForm) { let workloads::clients::http::StaleForm { path: _, headers: _, json: _, body: _ } = it; }
use workloads::clients::mysql as _;
fn _2594(it: &workloads::clients::mysql::MysqlOptions) { match it { workloads::clients::mysql::MysqlOptions { user, password, database, read_replicas, isolation, fail_pause_ms, shape, dialect, .. } => typed!(user: String, password: Option<String>, database: String, read_replicas: bool, isolation: workloads::clients::postgres::Isolation, fail_pause_ms: u64, shape: workloads::clients::sql::Shape, dialect: workloads::clients::sql::Dialect) } }
fn _2595(it: &workloads::clients::mysql::MysqlOptions) { let workloads::clients::mysql::MysqlOptions { user: _, password: _, database: _, read_replicas: _, isolation: _, fail_pause_ms: _, shape: _, dialect: _ } = it; }
use workloads::clients::over_kv as _;
const _: u32 = workloads::clients::over_kv::ATTEMPTS_MAX;
const _: u64 = workloads::clients::over_kv::NUMBERS;
const _: [&str; 10] = workloads::clients::over_kv::WORKLOADS;
const _: fn(&str, Box<dyn workloads::clients::Factory>) -> Option<Box<dyn workloads::clients::Factory>> = workloads::clients::over_kv::factory;
use workloads::clients::postgres as _;
numbered!(workloads::clients::postgres::Isolation: Serializable = 0, RepeatableRead = 1, ReadCommitted = 2);
fn _2603(it: &workloads::clients::postgres::Isolation) { use workloads::clients::postgres::Isolation as It; let (It::Serializable | It::RepeatableRead | It::ReadCommitted) = it; }
fn _2604(it: workloads::clients::sql::Isolation) -> workloads::clients::postgres::Isolation { it }
fn _2605(it: &workloads::clients::postgres::PostgresOptions) { match it { workloads::clients::postgres::PostgresOptions { data, timeout_ms, user, password, database, read_replicas, isolation, fail_pause_ms, shape, dialect, .. } => typed!(data: workloads::clients::Data, timeout_ms: u64, user: String, password: Option<String>, database: String, read_replicas: bool, isolation: workloads::clients::postgres::Isolation, fail_pause_ms: u64, shape: workloads::clients::sql::Shape, dialect: workloads::clients::sql::Dialect) } }
fn _2606(it: &workloads::clients::postgres::PostgresOptions) { let workloads::clients::postgres::PostgresOptions { data: _, timeout_ms: _, user: _, password: _, database: _, read_replicas: _, isolation: _, fail_pause_ms: _, shape: _, dialect: _ } = it; }
use workloads::clients::program as _;
fn _2608(it: &workloads::clients::program::ProgramOptions) { match it { workloads::clients::program::ProgramOptions { command, folder, log, workload, timeout_ms, open_timeout_ms, fail_pause_ms, complaints, .. } => typed!(command: Vec<String>, folder: Option<String>, log: Option<PathBuf>, workload: Arc<str>, timeout_ms: u64, open_timeout_ms: u64, fail_pause_ms: u64, complaints: workloads::clients::Complaints) } }
fn _2609(it: &workloads::clients::program::ProgramOptions) { let workloads::clients::program::ProgramOptions { command: _, folder: _, log: _, workload: _, timeout_ms: _, open_timeout_ms: _, fail_pause_ms: _, complaints: _ } = it; }
use workloads::clients::raft_kv as _;
fn _2611(it: &workloads::clients::raft_kv::ChangeAnswer) { use workloads::clients::raft_kv::ChangeAnswer as It; match it { It::Agreed => {}, It::Redirected { 0: _0, .. } => typed!(_0: std::net::SocketAddr), It::Refused { 0: _0, .. } => typed!(_0: String), It::Unknown { 0: _0, .. } => typed!(_0: String), _ => {} } }
fn _2612(it: &workloads::clients::raft_kv::ChangeAnswer) { use workloads::clients::raft_kv::ChangeAnswer as It; let (It::Agreed | It::Redirected(_) | It::Refused(_) | It::Unknown(_)) = it; }
fn _2613(it: &workloads::clients::raft_kv::Members) { match it { workloads::clients::raft_kv::Members { members, learners, .. } => typed!(members: BTreeMap<String, String>, learners: Vec<String>) } }
fn _2614(it: &workloads::clients::raft_kv::Members) { let workloads::clients::raft_kv::Members { members: _, learners: _ } = it; }
fn _2615(it: &workloads::clients::raft_kv::MembersError) { match it { workloads::clients::raft_kv::MembersError { address, why, .. } => typed!(address: std::net::SocketAddr, why: String) } }
fn _2616(it: &workloads::clients::raft_kv::MembersError) { let workloads::clients::raft_kv::MembersError { address: _, why: _ } = it; }
fn _2617(it: &workloads::clients::raft_kv::RaftKvOptions) { match it { workloads::clients::raft_kv::RaftKvOptions { timeout_ms, attempt_timeout_ms, attempts, retry_pause_ms, sessions, fail_pause_ms, .. } => typed!(timeout_ms: u64, attempt_timeout_ms: u64, attempts: u32, retry_pause_ms: u64, sessions: bool, fail_pause_ms: u64) } }
fn _2618(it: &workloads::clients::raft_kv::RaftKvOptions) { let workloads::clients::raft_kv::RaftKvOptions { timeout_ms: _, attempt_timeout_ms: _, attempts: _, retry_pause_ms: _, sessions: _, fail_pause_ms: _ } = it; }
async fn _2619(a0: std::net::SocketAddr, a1: &serde_json::Value, a2: u64) -> workloads::clients::raft_kv::ChangeAnswer { workloads::clients::raft_kv::change_members(a0, a1, a2).await }
async fn _2620(a0: std::net::SocketAddr) -> Result<workloads::clients::raft_kv::Members, workloads::clients::raft_kv::MembersError> { workloads::clients::raft_kv::members(a0).await }
use workloads::clients::redis as _;
fn _2622(it: &workloads::clients::redis::RedisOptions) { match it { workloads::clients::redis::RedisOptions { data, timeout_ms, sentinel_port, master_name, wait_replicas, lock_ttl_ms, keep_connections, fail_pause_ms, .. } => typed!(data: workloads::clients::Data, timeout_ms: u64, sentinel_port: Option<u16>, master_name: String, wait_replicas: u32, lock_ttl_ms: u64, keep_connections: bool, fail_pause_ms: u64) } }
fn _2623(it: &workloads::clients::redis::RedisOptions) { let workloads::clients::redis::RedisOptions { data: _, timeout_ms: _, sentinel_port: _, master_name: _, wait_replicas: _, lock_ttl_ms: _, keep_connections: _, fail_pause_ms: _ } = it; }
use workloads::clients::sql as _;
fn _2625(it: &workloads::clients::sql::Dialect) { match it { workloads::clients::sql::Dialect { session, any_node_writes, promises, .. } => typed!(session: Vec<String>, any_node_writes: bool, promises: BTreeMap<workloads::clients::postgres::Isolation, workloads::clients::sql::Promise>) } }
fn _2626(it: &workloads::clients::sql::Dialect) { let workloads::clients::sql::Dialect { session: _, any_node_writes: _, promises: _ } = it; }
numbered!(workloads::clients::sql::Ids: Text = 0, Number = 1);
fn _2628(it: &workloads::clients::sql::Ids) { use workloads::clients::sql::Ids as It; let (It::Text | It::Number) = it; }
numbered!(workloads::clients::sql::Lists: Text = 0, Array = 1, Rows = 2);
fn _2630(it: &workloads::clients::sql::Lists) { use workloads::clients::sql::Lists as It; let (It::Text | It::Array | It::Rows) = it; }
numbered!(workloads::clients::sql::Promise: StrictSerializable = 0, Serializable = 1, SnapshotIsolation = 2, ReadCommitted = 3);
fn _2632(it: &workloads::clients::sql::Promise) { use workloads::clients::sql::Promise as It; let (It::StrictSerializable | It::Serializable | It::SnapshotIsolation | It::ReadCommitted) = it; }
numbered!(workloads::clients::sql::ReadBy: PrimaryKey = 0, SecondaryIndex = 1, Predicate = 2);
fn _2634(it: &workloads::clients::sql::ReadBy) { use workloads::clients::sql::ReadBy as It; let (It::PrimaryKey | It::SecondaryIndex | It::Predicate) = it; }
fn _2635(it: &workloads::clients::sql::Shape) { match it { workloads::clients::sql::Shape { lists, ids, read_by, tables, for_update, upsert, .. } => typed!(lists: workloads::clients::sql::Lists, ids: workloads::clients::sql::Ids, read_by: workloads::clients::sql::ReadBy, tables: std::num::NonZeroU8, for_update: bool, upsert: workloads::clients::sql::Upsert) } }
fn _2636(it: &workloads::clients::sql::Shape) { let workloads::clients::sql::Shape { lists: _, ids: _, read_by: _, tables: _, for_update: _, upsert: _ } = it; }
fn _2637(it: &workloads::clients::sql::Statement) { match it { workloads::clients::sql::Statement { sql, reads, is_fallback, .. } => typed!(sql: String, reads: Option<usize>, is_fallback: bool) } }
fn _2638(it: &workloads::clients::sql::Statement) { let workloads::clients::sql::Statement { sql: _, reads: _, is_fallback: _ } = it; }
numbered!(workloads::clients::sql::Upsert: OnConflict = 0, UpdateFirst = 1);
fn _2640(it: &workloads::clients::sql::Upsert) { use workloads::clients::sql::Upsert as It; let (It::OnConflict | It::UpdateFirst) = it; }
use workloads::clients::zookeeper as _;
fn _2642(it: &workloads::clients::zookeeper::ZookeeperOptions) { match it { workloads::clients::zookeeper::ZookeeperOptions { data, timeout_ms, sync, session_timeout_ms, fail_pause_ms, .. } => typed!(data: workloads::clients::Data, timeout_ms: u64, sync: bool, session_timeout_ms: u32, fail_pause_ms: u64) } }
fn _2643(it: &workloads::clients::zookeeper::ZookeeperOptions) { let workloads::clients::zookeeper::ZookeeperOptions { data: _, timeout_ms: _, sync: _, session_timeout_ms: _, fail_pause_ms: _ } = it; }
use workloads::template as _;
fn _2645(it: &workloads::template::TemplateError) { use workloads::template::TemplateError as It; match it { It::Unknown { 0: _0, .. } => typed!(_0: String), It::Brace { 0: _0, .. } => typed!(_0: String), _ => {} } }
fn _2646(it: &workloads::template::TemplateError) { use workloads::template::TemplateError as It; let (It::Unknown(_) | It::Brace(_)) = it; }
fn _2647(a0: &str, a1: impl Fn(&str) -> Option<String>) -> Result<String, workloads::template::TemplateError> { workloads::template::fill(a0, a1) }
async fn _2648(a0: &mut workloads::clients::http::Line, a1: std::net::SocketAddr, a2: &workloads::clients::http::Request, a3: tokio::time::Instant) -> workloads::clients::http::Reply { <workloads::clients::http::Line>::exchange(a0, a1, a2, a3).await }
async fn _2649(a0: &mut workloads::clients::http::Stream, a1: tokio::time::Instant) -> workloads::clients::http::Next { <workloads::clients::http::Stream>::next(a0, a1).await }
async fn _2650(a0: std::net::SocketAddr, a1: &workloads::clients::http::Request, a2: tokio::time::Instant) -> Result<workloads::clients::http::Stream, workloads::clients::http::Reply> { <workloads::clients::http::Stream>::open(a0, a1, a2).await }
const _: fn(&workloads::Invocation) -> bool = <workloads::Invocation>::is_read_only_txn;
const _: fn(&workloads::KeyRing) -> u64 = <workloads::KeyRing>::slots;
const _: fn(&workloads::KeyRing, u64) -> histories::Value = <workloads::KeyRing>::look;
const _: fn(&workloads::KeyRing, u64) -> histories::Value = <workloads::KeyRing>::take;
const _: fn(&workloads::KeyRing, usize) -> Vec<histories::Value> = <workloads::KeyRing>::used;
const _: fn(&workloads::TransactionOptions) -> Result<(), String> = <workloads::TransactionOptions>::validate;
const _: fn(&workloads::clients::ClientOptions) -> &'static str = <workloads::clients::ClientOptions>::name;
const _: fn(&workloads::clients::ClientOptions) -> Option<&'static str> = <workloads::clients::ClientOptions>::promise;
const _: fn(&workloads::clients::ClientOptions) -> Option<&'static str> = <workloads::clients::ClientOptions>::promised_while;
const _: fn(&workloads::clients::ClientOptions) -> Result<(), (String, String)> = <workloads::clients::ClientOptions>::validate;
const _: fn(&workloads::clients::ClientOptions, &str) -> Option<workloads::clients::sql::Script> = <workloads::clients::ClientOptions>::script;
const _: fn(&workloads::clients::ClientOptions, &str) -> bool = <workloads::clients::ClientOptions>::does;
const _: fn(&workloads::clients::ClientOptions, &str) -> bool = <workloads::clients::ClientOptions>::serves;
const _: fn(&workloads::clients::ClientOptions, &str) -> bool = <workloads::clients::ClientOptions>::speaks;
const _: fn(&workloads::clients::ClientOptions, &str, &str) -> bool = <workloads::clients::ClientOptions>::has;
const _: fn(&workloads::clients::ClientOptions, workloads::clients::Setting) -> Result<Box<dyn workloads::clients::Factory>, workloads::clients::ClientError> = <workloads::clients::ClientOptions>::factory;
const _: fn(&workloads::clients::Complaints) -> Option<String> = <workloads::clients::Complaints>::first;
const _: fn(&workloads::clients::Complaints, String) = <workloads::clients::Complaints>::add;
const _: fn(&workloads::clients::etcd::EtcdOptions) -> &'static str = <workloads::clients::etcd::EtcdOptions>::promise;
const _: fn(&workloads::clients::http::HttpOptions) -> Result<(), (String, String)> = <workloads::clients::http::HttpOptions>::validate;
const _: fn(&workloads::clients::sql::Script, &[histories::Value]) -> Option<Vec<workloads::clients::sql::Statement>> = <workloads::clients::sql::Script>::statements;
const _: fn(u32, &workloads::clients::Setting, Arc<workloads::clients::http::HttpOptions>) -> workloads::clients::http::Http = <workloads::clients::http::Http>::new;
const _: fn(u64, u32, Arc<[workloads::clients::Node]>, workloads::clients::Data, u64, workloads::clients::mysql::MysqlOptions) -> workloads::clients::mysql::Mysql = <workloads::clients::mysql::Mysql>::new;
const _: fn(u64, u32, Arc<[workloads::clients::Node]>, workloads::clients::etcd::EtcdOptions) -> workloads::clients::etcd::Etcd = <workloads::clients::etcd::Etcd>::new;
const _: fn(u64, u32, Arc<[workloads::clients::Node]>, workloads::clients::postgres::PostgresOptions) -> workloads::clients::postgres::Postgres = <workloads::clients::postgres::Postgres>::new;
const _: fn(u64, u32, Arc<[workloads::clients::Node]>, workloads::clients::program::ProgramOptions) -> workloads::clients::program::Program = <workloads::clients::program::Program>::new;
const _: fn(u64, u32, Arc<[workloads::clients::Node]>, workloads::clients::raft_kv::RaftKvOptions) -> workloads::clients::raft_kv::RaftKv = <workloads::clients::raft_kv::RaftKv>::new;
const _: fn(u64, u32, Arc<[workloads::clients::Node]>, workloads::clients::redis::RedisOptions) -> workloads::clients::redis::Redis = <workloads::clients::redis::Redis>::new;
const _: fn(u64, u32, Arc<[workloads::clients::Node]>, workloads::clients::zookeeper::ZookeeperOptions) -> workloads::clients::zookeeper::Zookeeper = <workloads::clients::zookeeper::Zookeeper>::new;
const _: fn(u64, u64) -> workloads::KeyRing = <workloads::KeyRing>::new;
const _: fn(u64, u64) -> workloads::KeyRing = <workloads::KeyRing>::numbered;
const _: fn(workloads::clients::Data) -> &'static str = <workloads::clients::Data>::workload;
const _: for<'s> fn(&'s workloads::Pattern) -> &'s regex::Regex = <workloads::Pattern>::regex;
const _: for<'s> fn(&'s workloads::clients::http::Line, &str) -> Option<&'s str> = <workloads::clients::http::Line>::header;
fn _2685(it: String) -> impl From<workloads::Pattern> { it }
fn _2686(it: workloads::ByWeight) -> impl Debug + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + workloads::Workload { it }
fn _2687(it: workloads::Completion) -> impl Clone + Debug + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe { it }
fn _2688(it: workloads::Context) -> impl Clone + Debug + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe { it }
fn _2689(it: workloads::Invocation) -> impl Clone + Debug + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe { it }
fn _2690(it: workloads::KeyChoice) -> impl Clone + Copy + Debug + Default + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _2691(it: workloads::KeyRing) -> impl Debug + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe { it }
fn _2692(it: workloads::Kv) -> impl Debug + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + workloads::Workload { it }
fn _2693(it: workloads::Locks) -> impl Debug + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + workloads::Workload { it }
fn _2694(it: workloads::Mix) -> impl Clone + Copy + Debug + Default + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _2695(it: workloads::Options) -> impl Clone + Debug + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe { it }
fn _2696(it: workloads::Outcome) -> impl Clone + Debug + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe { it }
fn _2697(it: workloads::Pattern) -> impl Clone + Debug + Display + Eq + PartialEq + RefUnwindSafe + Send + Sync + TryFrom<String, Error = String> + Unpin + UnwindSafe + serde::Serialize { it }
fn _2698(it: workloads::Register) -> impl Debug + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + workloads::Workload { it }
fn _2699(it: workloads::TransactionOptions) -> impl Clone + Debug + Default + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _2700(it: workloads::Transactions) -> impl Debug + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + workloads::Workload { it }
fn _2701(it: workloads::UnknownValues) -> impl Clone + Debug + Display + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + std::error::Error { it }
fn _2702(it: workloads::UnknownWorkload) -> impl Clone + Debug + Display + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + std::error::Error { it }
fn _2703(it: workloads::Values) -> impl Clone + Copy + Debug + Default + Display + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + std::str::FromStr<Err = workloads::UnknownValues> { it }
fn _2704(it: workloads::Watch) -> impl Debug + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + workloads::Workload { it }
fn _2705(it: workloads::clients::ClientError) -> impl Clone + Debug + Display + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + std::error::Error { it }
fn _2706(it: workloads::clients::ClientOptions) -> impl Clone + Debug + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _2707(it: workloads::clients::Complaints) -> impl Clone + Debug + Default + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe { it }
fn _2708(it: workloads::clients::Data) -> impl Clone + Copy + Debug + Default + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + std::str::FromStr<Err = workloads::clients::UnservedWorkload> { it }
fn _2709(it: workloads::clients::Node) -> impl Clone + Debug + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe { it }
fn _2710(it: workloads::clients::Setting) -> impl Clone + Debug + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe { it }
fn _2711(it: workloads::clients::UnservedWorkload) -> impl Clone + Debug + Display + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + std::error::Error { it }
fn _2712(it: workloads::clients::etcd::Etcd) -> impl Debug + Send + Sync + Unpin + workloads::Client { it }
fn _2713(it: workloads::clients::etcd::EtcdOptions) -> impl Clone + Debug + Default + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _2714(it: workloads::clients::http::Answer) -> impl Clone + Debug + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _2715(it: workloads::clients::http::Http) -> impl Debug + Send + Sync + Unpin + workloads::Client { it }
fn _2716(it: workloads::clients::http::HttpOptions) -> impl Clone + Debug + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _2717(it: workloads::clients::http::Line) -> impl Debug + Default + Send + Sync + Unpin { it }
fn _2718(it: workloads::clients::http::Meaning) -> impl Clone + Copy + Debug + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _2719(it: workloads::clients::http::Next) -> impl Clone + Debug + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe { it }
fn _2720(it: workloads::clients::http::NodeChoice) -> impl Clone + Copy + Debug + Default + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _2721(it: workloads::clients::http::Operation) -> impl Clone + Debug + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _2722(it: workloads::clients::http::PositionSource) -> impl Clone + Debug + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _2723(it: workloads::clients::http::Reply) -> impl Clone + Debug + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe { it }
fn _2724(it: workloads::clients::http::Request) -> impl Clone + Debug + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe { it }
fn _2725(it: workloads::clients::http::ResultKind) -> impl Clone + Copy + Debug + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _2726(it: workloads::clients::http::Source) -> impl Clone + Debug + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _2727(it: workloads::clients::http::StaleForm) -> impl Clone + Debug + Default + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _2728(it: workloads::clients::http::Stream) -> impl Debug + Send + Sync + Unpin { it }
fn _2729(it: workloads::clients::mysql::Mysql) -> impl Debug + Send + Sync + Unpin + workloads::Client { it }
fn _2730(it: workloads::clients::mysql::MysqlOptions) -> impl Clone + Debug + Default + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _2731(it: workloads::clients::postgres::Isolation) -> impl Clone + Copy + Debug + Default + Eq + Ord + PartialEq + PartialOrd + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _2732(it: workloads::clients::postgres::Postgres) -> impl Debug + Send + Sync + Unpin + workloads::Client { it }
fn _2733(it: workloads::clients::postgres::PostgresOptions) -> impl Clone + Debug + Default + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _2734(it: workloads::clients::program::Program) -> impl Debug + Drop + Send + Sync + Unpin + workloads::Client { it }
fn _2735(it: workloads::clients::program::ProgramOptions) -> impl Clone + Debug + Default + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _2736(it: workloads::clients::raft_kv::ChangeAnswer) -> impl Clone + Debug + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe { it }
fn _2737(it: workloads::clients::raft_kv::Members) -> impl Clone + Debug + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe { it }
fn _2738(it: workloads::clients::raft_kv::MembersError) -> impl Clone + Debug + Display + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + std::error::Error { it }
fn _2739(it: workloads::clients::raft_kv::RaftKv) -> impl Debug + Send + Sync + Unpin + workloads::Client { it }
fn _2740(it: workloads::clients::raft_kv::RaftKvOptions) -> impl Clone + Debug + Default + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _2741(it: workloads::clients::redis::Redis) -> impl Debug + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + workloads::Client { it }
fn _2742(it: workloads::clients::redis::RedisOptions) -> impl Clone + Debug + Default + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _2743(it: workloads::clients::sql::Dialect) -> impl Clone + Debug + Default + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _2744(it: workloads::clients::sql::Ids) -> impl Clone + Copy + Debug + Default + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _2745(it: workloads::clients::sql::Lists) -> impl Clone + Copy + Debug + Default + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _2746(it: workloads::clients::sql::Promise) -> impl Clone + Copy + Debug + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _2747(it: workloads::clients::sql::ReadBy) -> impl Clone + Copy + Debug + Default + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _2748(it: workloads::clients::sql::Script) -> impl Clone + Debug + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _2749(it: workloads::clients::sql::Shape) -> impl Clone + Debug + Default + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _2750(it: workloads::clients::sql::Statement) -> impl Clone + Debug + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe { it }
fn _2751(it: workloads::clients::sql::Upsert) -> impl Clone + Copy + Debug + Default + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _2752(it: workloads::clients::zookeeper::Zookeeper) -> impl Debug + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + workloads::Client { it }
fn _2753(it: workloads::clients::zookeeper::ZookeeperOptions) -> impl Clone + Debug + Default + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _2754(it: workloads::template::TemplateError) -> impl Clone + Debug + Display + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + std::error::Error { it }
fn _2755<'de>(it: workloads::KeyChoice) -> impl serde::de::Deserialize<'de> { it }
fn _2756<'de>(it: workloads::Mix) -> impl serde::de::Deserialize<'de> where workloads::Mix: Default { it }
fn _2757<'de>(it: workloads::Pattern) -> impl serde::de::Deserialize<'de> { it }
fn _2758<'de>(it: workloads::TransactionOptions) -> impl serde::de::Deserialize<'de> where workloads::TransactionOptions: Default { it }
fn _2759<'de>(it: workloads::clients::ClientOptions) -> impl serde::de::Deserialize<'de> { it }
fn _2760<'de>(it: workloads::clients::etcd::EtcdOptions) -> impl serde::de::Deserialize<'de> where workloads::clients::etcd::EtcdOptions: Default { it }
fn _2761<'de>(it: workloads::clients::http::Answer) -> impl serde::de::Deserialize<'de> { it }
fn _2762<'de>(it: workloads::clients::http::HttpOptions) -> impl serde::de::Deserialize<'de> { it }
fn _2763<'de>(it: workloads::clients::http::Meaning) -> impl serde::de::Deserialize<'de> { it }
fn _2764<'de>(it: workloads::clients::http::NodeChoice) -> impl serde::de::Deserialize<'de> { it }
fn _2765<'de>(it: workloads::clients::http::Operation) -> impl serde::de::Deserialize<'de> { it }
fn _2766<'de>(it: workloads::clients::http::PositionSource) -> impl serde::de::Deserialize<'de> { it }
fn _2767<'de>(it: workloads::clients::http::ResultKind) -> impl serde::de::Deserialize<'de> { it }
fn _2768<'de>(it: workloads::clients::http::Source) -> impl serde::de::Deserialize<'de> { it }
fn _2769<'de>(it: workloads::clients::http::StaleForm) -> impl serde::de::Deserialize<'de> where workloads::clients::http::StaleForm: Default { it }
fn _2770<'de>(it: workloads::clients::mysql::MysqlOptions) -> impl serde::de::Deserialize<'de> where workloads::clients::mysql::MysqlOptions: Default { it }
fn _2771<'de>(it: workloads::clients::postgres::Isolation) -> impl serde::de::Deserialize<'de> { it }
fn _2772<'de>(it: workloads::clients::postgres::PostgresOptions) -> impl serde::de::Deserialize<'de> where workloads::clients::postgres::PostgresOptions: Default { it }
fn _2773<'de>(it: workloads::clients::program::ProgramOptions) -> impl serde::de::Deserialize<'de> where workloads::clients::program::ProgramOptions: Default { it }
fn _2774<'de>(it: workloads::clients::raft_kv::Members) -> impl serde::de::Deserialize<'de> { it }
fn _2775<'de>(it: workloads::clients::raft_kv::RaftKvOptions) -> impl serde::de::Deserialize<'de> where workloads::clients::raft_kv::RaftKvOptions: Default { it }
fn _2776<'de>(it: workloads::clients::redis::RedisOptions) -> impl serde::de::Deserialize<'de> where workloads::clients::redis::RedisOptions: Default { it }
fn _2777<'de>(it: workloads::clients::sql::Dialect) -> impl serde::de::Deserialize<'de> where workloads::clients::sql::Dialect: Default { it }
fn _2778<'de>(it: workloads::clients::sql::Ids) -> impl serde::de::Deserialize<'de> { it }
fn _2779<'de>(it: workloads::clients::sql::Lists) -> impl serde::de::Deserialize<'de> { it }
fn _2780<'de>(it: workloads::clients::sql::Promise) -> impl serde::de::Deserialize<'de> { it }
fn _2781<'de>(it: workloads::clients::sql::ReadBy) -> impl serde::de::Deserialize<'de> { it }
fn _2782<'de>(it: workloads::clients::sql::Script) -> impl serde::de::Deserialize<'de> { it }
fn _2783<'de>(it: workloads::clients::sql::Shape) -> impl serde::de::Deserialize<'de> where workloads::clients::sql::Shape: Default { it }
fn _2784<'de>(it: workloads::clients::sql::Upsert) -> impl serde::de::Deserialize<'de> { it }
fn _2785<'de>(it: workloads::clients::zookeeper::ZookeeperOptions) -> impl serde::de::Deserialize<'de> where workloads::clients::zookeeper::ZookeeperOptions: Default { it }
fn _2786<'t>() -> fn(&workloads::Pattern, &'t str) -> Option<&'t str> { <workloads::Pattern>::find }
fn _2787<F: Fn(u32) -> Box<dyn workloads::Client> + Send + Sync>(it: F) -> impl workloads::clients::Factory { it }
