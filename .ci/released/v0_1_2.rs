// @generated from 4829ad5c by generate.py. Do not edit.
use super::*;
fn _3<Me: basics::Context<T>, T>(a0: Me, a1: impl Display) -> basics::Result<T> { <Me as basics::Context<T>>::or_usage(a0, a1) }
fn _4<Me: basics::Context<T>, T>(a0: Me, a1: impl Display) -> basics::Result<T> { <Me as basics::Context<T>>::or_failed(a0, a1) }
fn _5() { struct Mine<Me>(Me); impl<Me, T> basics::Context<T> for Mine<Me> { fn or_usage(self: Self, _: impl Display) -> basics::Result<T> { panic!() } fn or_failed(self: Self, _: impl Display) -> basics::Result<T> { panic!() } } }
fn _6(it: whitewater::Error) -> basics::Error { it }
numbered!(basics::ErrorKind: Usage = 0, Failed = 1);
fn _8(it: &basics::ErrorKind) { use basics::ErrorKind as It; let (It::Usage | It::Failed | _) = it; }
fn _9(it: whitewater::ErrorKind) -> basics::ErrorKind { it }
fn _10<Me: basics::Named>(it: Me) -> impl strum::VariantArray + Copy + Into<&'static str> { it }
fn _11<Me: basics::Named>() -> impl Iterator<Item = &'static str> + Clone { <Me as basics::Named>::names() }
fn _12<Me: basics::Named>() -> fn(&str) -> Option<Me> { <Me as basics::Named>::named }
fn _13<Me: basics::Named>() -> fn(&str, &str) -> basics::Result<Me> { <Me as basics::Named>::parse }
fn _14<Me: basics::Released>(it: Me) -> impl Sized { it }
fn _15<Me: basics::Released>() -> fn(Me) -> <Me as basics::Released>::Successor { <Me as basics::Released>::into_successor }
fn _16<Me: basics::Released>() -> fn(<Me as basics::Released>::Successor) -> Result<Me, <Me as basics::Released>::Error> { <Me as basics::Released>::from_successor }
fn _17() { struct Mine<Me, MySuccessor, MyError>(Me, MySuccessor, MyError); impl<Me, MySuccessor: , MyError: > basics::Released for Mine<Me, MySuccessor, MyError> where Self: Sized { type Successor = MySuccessor; type Error = MyError; fn into_successor(self: Self) -> <Self as basics::Released>::Successor { panic!() } fn from_successor(_: <Self as basics::Released>::Successor) -> Result<Self, <Self as basics::Released>::Error> { panic!() } } }
fn _18<T, E>(it: basics::Result<T, E>) -> Result<T, E> { it }
fn _19<T, E>(it: whitewater::Result<T, E>) -> Result<T, E> { it }
fn _20(it: &basics::TooNew) { match it { basics::TooNew { 0: _0, .. } => typed!(_0: &'static str) } }
fn _21(it: &basics::TooNew) { let basics::TooNew(_) = it; }
fn _22<'a>(a0: &str, a1: impl IntoIterator<Item = &'a str>) -> Option<&'a str> { basics::nearest(a0, a1) }
use basics::released as _;
use basics::secrets as _;
const _: fn(&str) = basics::secrets::add;
const _: fn() -> Vec<String> = basics::secrets::all;
const _: fn(&str) -> std::borrow::Cow<'_, str> = basics::secrets::hide;
const _: fn(&basics::Error) -> basics::ErrorKind = <basics::Error>::kind;
const _: for<'s> fn(&'s basics::Error) -> &'s str = <basics::Error>::message;
const _: for<'s> fn(&'s basics::Error) -> Option<&'s str> = <basics::Error>::hint;
fn _31(a0: basics::Error, a1: impl Display) -> basics::Error { <basics::Error>::with_hint(a0, a1) }
fn _32(a0: basics::Error, a1: impl Display) -> basics::Error { <basics::Error>::within(a0, a1) }
fn _33(a0: basics::Error, a1: impl std::error::Error + Send + Sync + 'static) -> basics::Error { <basics::Error>::with_source(a0, a1) }
fn _34(a0: basics::ErrorKind, a1: impl Display) -> basics::Error { <basics::Error>::new(a0, a1) }
fn _35(a0: impl Display) -> basics::Error { <basics::Error>::failed(a0) }
fn _36(a0: impl Display) -> basics::Error { <basics::Error>::usage(a0) }
fn _37(it: String) -> impl From<basics::Error> { it }
fn _38(it: basics::Error) -> impl Clone + Debug + Display + From<basics::TooNew> + Send + Sync + Unpin + std::error::Error { it }
fn _39(it: basics::ErrorKind) -> impl Clone + Copy + Debug + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe { it }
fn _40(it: basics::TooNew) -> impl Clone + Copy + Debug + Display + Eq + From<std::convert::Infallible> + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + std::error::Error { it }
fn _41<'a>(a0: &str, a1: &str, a2: impl IntoIterator<Item = &'a str>) -> basics::Error { <basics::Error>::unknown(a0, a1, a2) }
fn _42<K: basics::Released<Successor: Ord> + Ord, V>(it: BTreeMap<K, V>) -> impl basics::Released<Successor = BTreeMap<<K as basics::Released>::Successor, V>, Error = <K as basics::Released>::Error> { it }
fn _43<T, E: std::error::Error + Send + Sync + 'static>(it: basics::Result<T, E>) -> impl basics::Context<T> { it }
fn _44<T: basics::Released<Successor: Clone> + Clone>(it: Arc<T>) -> impl basics::Released<Successor = Arc<<T as basics::Released>::Successor>, Error = <T as basics::Released>::Error> { it }
fn _45<T: basics::Released<Successor: Ord> + Ord>(it: BTreeSet<T>) -> impl basics::Released<Successor = BTreeSet<<T as basics::Released>::Successor>, Error = <T as basics::Released>::Error> { it }
fn _46<T: basics::Released>(it: Option<T>) -> impl basics::Released<Successor = Option<<T as basics::Released>::Successor>, Error = <T as basics::Released>::Error> { it }
fn _47<T: basics::Released>(it: Vec<T>) -> impl basics::Released<Successor = Vec<<T as basics::Released>::Successor>, Error = <T as basics::Released>::Error> { it }
fn _48<T: strum::VariantArray + Copy + Into<&'static str>>(it: T) -> impl basics::Named { it }
fn _49(it: checkers::models::AppendList) -> checkers::AppendList { it }
fn _50(it: checkers::models::AppendListOp) -> checkers::AppendListOp { it }
fn _51(it: checkers::models::Bank) -> checkers::Bank { it }
fn _52(it: checkers::models::BankOp) -> checkers::BankOp { it }
fn _53(it: whitewater::model::Cancel) -> checkers::Cancel { it }
fn _54(it: checkers::analyses::Consistency) -> checkers::Consistency { it }
fn _55(it: whitewater::client::Consistency) -> checkers::Consistency { it }
fn _56(it: checkers::analyses::Contention) -> checkers::Contention { it }
fn _57(it: checkers::results::CoreOperation) -> checkers::CoreOperation { it }
fn _58(it: checkers::models::Counter) -> checkers::Counter { it }
fn _59(it: checkers::models::CounterOp) -> checkers::CounterOp { it }
fn _60(it: checkers::models::Element) -> checkers::Element { it }
fn _61(it: checkers::models::Fence) -> checkers::Fence { it }
fn _62(it: checkers::models::FencedLock) -> checkers::FencedLock { it }
fn _63(it: checkers::models::FencedLockOp) -> checkers::FencedLockOp { it }
fn _64(it: checkers::models::FifoQueue) -> checkers::FifoQueue { it }
fn _65(it: checkers::models::FifoQueueOp) -> checkers::FifoQueueOp { it }
fn _66(it: checkers::results::Finding) -> checkers::Finding { it }
fn _67(it: checkers::results::Guarantee) -> checkers::Guarantee { it }
fn _68(it: checkers::results::Guarantees) -> checkers::Guarantees { it }
fn _69(it: checkers::models::Hold) -> checkers::Hold { it }
fn _70(it: checkers::models::InitialError) -> checkers::InitialError { it }
fn _71(it: checkers::judge::JudgeError) -> checkers::JudgeError { it }
fn _72(it: whitewater::model::JudgeError) -> checkers::JudgeError { it }
fn _73(it: checkers::models::Kv) -> checkers::Kv { it }
fn _74(it: checkers::models::KvOp) -> checkers::KvOp { it }
fn _75(it: checkers::results::Latency) -> checkers::Latency { it }
fn _76(it: whitewater::model::Limits) -> checkers::Limits { it }
fn _77<Me: checkers::Model>() -> fn(&Me, &[checkers::oracle::Interval<&<Me as checkers::Model>::Op>]) -> Vec<usize> { <Me as checkers::Model>::redundant }
fn _78<Me: checkers::Model>() -> fn(&Me, &<Me as checkers::Model>::State, &[&<Me as checkers::Model>::Op]) -> Option<bool> { <Me as checkers::Model>::allows }
fn _79<Me: checkers::Model>() -> fn(&Me) -> bool { <Me as checkers::Model>::is_external }
fn _80<Me: checkers::Model>() -> fn(&Me, &[&<Me as checkers::Model>::State], &[&<Me as checkers::Model>::Op]) { <Me as checkers::Model>::foresee }
fn _81<Me: checkers::Model>() -> fn(&Me, Option<&histories::Value>) { <Me as checkers::Model>::refuted }
use whitewater::model::Model as _;
fn _83(it: whitewater::model::ModelError) -> checkers::ModelError { it }
fn _84(it: checkers::models::MultiRegister) -> checkers::MultiRegister { it }
fn _85(it: checkers::models::Mutex) -> checkers::Mutex { it }
fn _86(it: checkers::models::MutexOp) -> checkers::MutexOp { it }
fn _87(it: checkers::live::Live) -> checkers::Online { it }
fn _88(it: checkers::live::LiveLimit) -> checkers::OnlineLimit { it }
fn _89(it: checkers::live::LiveLimits) -> checkers::OnlineLimits { it }
fn _90(it: checkers::analyses::LivePositions) -> checkers::OnlinePositions { it }
fn _91(it: checkers::live::LiveUndecided) -> checkers::OnlineUndecided { it }
fn _92(it: checkers::live::LiveViolation) -> checkers::OnlineViolation { it }
fn _93(it: checkers::models::Owner) -> checkers::Owner { it }
fn _94(it: checkers::results::Pattern) -> checkers::Pattern { it }
fn _95(it: whitewater::Pattern) -> checkers::Pattern { it }
fn _96(it: checkers::models::Pile) -> checkers::Pile { it }
fn _97(it: checkers::models::PriorityQueue) -> checkers::PriorityQueue { it }
fn _98(it: checkers::models::PriorityQueueOp) -> checkers::PriorityQueueOp { it }
fn _99(it: checkers::models::ReentrantMutex) -> checkers::ReentrantMutex { it }
fn _100(it: checkers::models::ReentrantMutexOp) -> checkers::ReentrantMutexOp { it }
fn _101(it: checkers::models::Register) -> checkers::Register { it }
fn _102(it: checkers::models::RegisterOp) -> checkers::RegisterOp { it }
fn _103(it: checkers::models::Set) -> checkers::Set { it }
fn _104(it: checkers::models::SetOp) -> checkers::SetOp { it }
fn _105(it: checkers::models::Stack) -> checkers::Stack { it }
fn _106(it: checkers::models::StackOp) -> checkers::StackOp { it }
fn _107(it: checkers::results::StaleRead) -> checkers::StaleRead { it }
fn _108(it: checkers::results::Staleness) -> checkers::Staleness { it }
fn _109(it: checkers::results::Standing) -> checkers::Standing { it }
fn _110(it: checkers::models::Transaction) -> checkers::Transaction { it }
fn _111(it: checkers::models::Transfer) -> checkers::Transfer { it }
fn _112(it: checkers::analyses::UnknownAnalysis) -> checkers::UnknownAnalysis { it }
fn _113(it: checkers::analyses::UnknownConsistency) -> checkers::UnknownConsistency { it }
fn _114(it: checkers::models::UnknownModel) -> checkers::UnknownModel { it }
fn _115(it: checkers::results::Verdict) -> checkers::Verdict { it }
fn _116(it: whitewater::Verdict) -> checkers::Verdict { it }
fn _117(it: checkers::models::Versioned) -> checkers::Versioned { it }
fn _118(it: checkers::models::VersionedOp) -> checkers::VersionedOp { it }
fn _119(it: checkers::models::VersionedRegister) -> checkers::VersionedRegister { it }
fn _120(it: checkers::results::Witness) -> checkers::Witness { it }
use checkers::analyses as _;
numbered!(checkers::analyses::Analysis: Set = 0, Queue = 1, UnorderedQueue = 2, Lock = 3, LeaderElection = 4, Counter = 5, FinalCounter = 6, UniqueIds = 7, Log = 8, Watch = 9, Bank = 10, EventualSet = 11, Kafka = 12, Echo = 13, ListAppend = 14, RwRegister = 15, Positions = 16, SetFull = 17, FinalSet = 18, TotalQueue = 19, AtMostOnce = 20, BankTotals = 21, PnCounter = 22, EveryEcho = 23, LongFork = 24, CausalReverse = 25, AdyaG2 = 26);
fn _123(it: &checkers::analyses::Analysis) { use checkers::analyses::Analysis as It; let (It::Set | It::Queue | It::UnorderedQueue | It::Lock | It::LeaderElection | It::Counter | It::FinalCounter | It::UniqueIds | It::Log | It::Watch | It::Bank | It::EventualSet | It::Kafka | It::Echo | It::ListAppend | It::RwRegister | It::Positions | It::SetFull | It::FinalSet | It::TotalQueue | It::AtMostOnce | It::BankTotals | It::PnCounter | It::EveryEcho | It::LongFork | It::CausalReverse | It::AdyaG2 | _) = it; }
fn _124(it: whitewater::workload::Analysis) -> checkers::analyses::Analysis { it }
fn _125<'a>(it: &checkers::analyses::AnalysisContext<'a>) { match it { checkers::analyses::AnalysisContext { initial, linearizable, settled_index, consistency, limits, cancel, is_foreign, forbids_stale_reads, negative_balances, total_amount, accounts, ww_deps, .. } => typed!(initial: Option<&'a histories::Value>, linearizable: Option<checkers::Verdict>, settled_index: Option<u64>, consistency: &'a [checkers::Consistency], limits: &'a checkers::Limits, cancel: &'a checkers::Cancel, is_foreign: bool, forbids_stale_reads: bool, negative_balances: bool, total_amount: Option<i64>, accounts: &'a [String], ww_deps: bool) } }
const _: fn(&histories::Operations<'_>, &[histories::FaultSpan], Option<&histories::RunInfo>, checkers::Contention) -> checkers::results::Check = checkers::analyses::assumptions;
const _: fn(&histories::Operations<'_>, &[histories::Event]) -> checkers::results::Check = checkers::analyses::durability;
const _: fn(&[histories::Event]) -> Option<checkers::results::Check> = checkers::analyses::recovery;
const _: fn(&histories::Operations<'_>, &[histories::Event], &[histories::FaultSpan]) -> Option<checkers::results::Check> = checkers::analyses::replicas;
fn _130(it: checkers::certificates::Accepted) -> checkers::certificate::Accepted { it }
fn _131(it: checkers::certificates::Certificate) -> checkers::certificate::Certificate { it }
fn _132(it: checkers::certificates::CertifyError) -> checkers::certificate::CertifyError { it }
const _: &str = checkers::certificates::FORMAT;
fn _134(it: checkers::certificates::Header) -> checkers::certificate::Header { it }
fn _135(it: checkers::certificates::PartOrder) -> checkers::certificate::PartOrder { it }
fn _136(it: checkers::certificates::Refusal) -> checkers::certificate::Refusal { it }
fn _137(it: checkers::certificates::Refused) -> checkers::certificate::Refused { it }
const _: u32 = checkers::certificates::VERSION;
fn _139<'m, M: checkers::Model>(it: checkers::certificates::Verifier<'m, M>) -> checkers::certificate::Verifier<'m, M> { it }
fn _140<E>(it: checkers::certificates::VerifyError<E>) -> checkers::certificate::VerifyError<E> { it }
fn _141<M: checkers::Model>() -> fn(&M, &histories::Operations<'_>, &checkers::Limits, &checkers::Cancel) -> Result<Vec<checkers::certificate::PartOrder>, checkers::certificate::CertifyError> { checkers::certificates::certify_of::<M> }
use checkers::certificates as _;
fn _143(it: &checkers::certificates::Allowed) { match it { checkers::certificates::Allowed { after, until, .. } => typed!(after: Option<histories::Operation>, until: histories::Operation) } }
fn _144(it: &checkers::certificates::LongestOrder) { match it { checkers::certificates::LongestOrder { earlier, steps, stuck, allowed, .. } => typed!(earlier: usize, steps: Vec<checkers::certificates::Placed>, stuck: histories::Operation, allowed: Option<checkers::certificates::Allowed>) } }
fn _145(it: &checkers::certificates::Placed) { match it { checkers::certificates::Placed { operation, state, .. } => typed!(operation: histories::Operation, state: String) } }
const _: fn(&histories::Operations<'_>, &checkers::models::ModelOptions, &checkers::Limits, &checkers::Cancel) -> Result<checkers::certificate::Certificate, checkers::certificate::CertifyError> = checkers::certificates::certify;
const _: fn(&histories::Operations<'_>, &checkers::models::ModelOptions, u64, &checkers::Limits) -> Option<checkers::certificates::LongestOrder> = checkers::certificates::longest_order;
fn _148<E>(a0: &histories::Operations<'_>, a1: &checkers::models::ModelOptions, a2: &checkers::certificate::Header, a3: impl IntoIterator<Item = Result<checkers::certificate::PartOrder, E>>) -> Result<checkers::certificate::Accepted, checkers::certificate::VerifyError<E>> { checkers::certificates::verify::<E>(a0, a1, a2, a3) }
use checkers::judge as _;
fn _150(it: &checkers::judge::Judgement) { match it { checkers::judge::Judgement { check, operations, keys, counterexample, .. } => typed!(check: checkers::results::Check, operations: u64, keys: u64, counterexample: Option<checkers::results::Counterexample>) } }
fn _151(it: whitewater::model::Judgement) -> checkers::judge::Judgement { it }
const _: fn(&histories::Operations<'_>, &checkers::models::ModelOptions, &checkers::Limits, &checkers::Cancel) -> Result<checkers::judge::Judgement, checkers::JudgeError> = checkers::judge::linearizability;
fn _153<M: checkers::Model>() -> fn(&M, &histories::Operations<'_>, &checkers::Limits, &checkers::Cancel) -> Result<checkers::judge::Judgement, checkers::ModelError> { checkers::judge::linearizability_of::<M> }
fn _154<M: checkers::Model>() -> fn(&M, &histories::Operations<'_>, &checkers::Limits, &checkers::Cancel) -> Result<checkers::judge::Judgement, checkers::ModelError> { whitewater::model::linearizability_of::<M> }
fn _155<M: checkers::Model + 'static>() -> fn(M, &histories::Operations<'_>, &checkers::Limits, &checkers::Cancel) -> Result<checkers::judge::Judgement, checkers::ModelError> { checkers::judge::linearizability_of_erased::<M> }
use whitewater::model::laws as _;
fn _157(it: whitewater::model::laws::Effort) -> checkers::laws::Effort { it }
fn _158(it: whitewater::model::laws::Law) -> checkers::laws::Law { it }
fn _159(it: whitewater::model::laws::LawViolation) -> checkers::laws::LawViolation { it }
fn _160(it: whitewater::model::laws::Report) -> checkers::laws::Report { it }
fn _161<M: checkers::Model>() -> fn(&M, &[histories::Operation], &checkers::laws::Effort) -> Result<checkers::laws::Report, checkers::laws::LawViolation> { whitewater::model::laws::check::<M> }
use checkers::live as _;
use checkers::models as _;
numbered!(checkers::models::ModelKind: Register = 0, CasRegister = 1, MultiRegister = 2, Kv = 3, Stack = 4, PriorityQueue = 5, ReentrantMutex = 6, FencedLock = 7, Bank = 8, FifoQueue = 9, AppendList = 10, Counter = 11, VersionedRegister = 12, Set = 13, Mutex = 14);
fn _165(it: &checkers::models::ModelKind) { use checkers::models::ModelKind as It; let (It::Register | It::CasRegister | It::MultiRegister | It::Kv | It::Stack | It::PriorityQueue | It::ReentrantMutex | It::FencedLock | It::Bank | It::FifoQueue | It::AppendList | It::Counter | It::VersionedRegister | It::Set | It::Mutex | _) = it; }
fn _166(it: whitewater::workload::ModelKind) -> checkers::models::ModelKind { it }
fn _167(it: &checkers::models::ModelOptions) { match it { checkers::models::ModelOptions { kind, initial, nil_reads, negative_balances, .. } => typed!(kind: checkers::models::ModelKind, initial: Option<histories::Value>, nil_reads: checkers::NilReads, negative_balances: bool) } }
numbered!(checkers::models::Object: Register = 0, List = 1, Set = 2, Queue = 3, Counter = 4, Bank = 5, Lock = 6, Echo = 7, Other = 8);
fn _169(it: &checkers::models::Object) { use checkers::models::Object as It; let (It::Register | It::List | It::Set | It::Queue | It::Counter | It::Bank | It::Lock | It::Echo | It::Other | _) = it; }
use checkers::engines::oracle as _;
fn _171<Op>(it: checkers::engines::oracle::Interval<Op>) -> checkers::oracle::Interval<Op> { it }
const _: usize = checkers::engines::oracle::OPERATIONS_MAX;
fn _173<M: checkers::Model>() -> fn(&M, &M::State, &[checkers::oracle::Interval<M::Op>], u64) -> Option<bool> { checkers::oracle::is_linearizable::<M> }
fn _174<M: checkers::Model>() -> fn(&M, &M::State, &[checkers::oracle::Interval<M::Op>], u64) -> Option<bool> { checkers::engines::oracle::is_linearizable::<M> }
use checkers::results as _;
fn _176(it: &checkers::results::Anomaly) { match it { checkers::results::Anomaly { kind, pattern, is_violation, key, text, operations, cycle, .. } => typed!(kind: &'static str, pattern: Option<checkers::Pattern>, is_violation: bool, key: Option<histories::Value>, text: String, operations: Vec<checkers::Witness>, cycle: Option<checkers::results::Cycle>) } }
fn _177(it: whitewater::Anomaly) -> checkers::results::Anomaly { it }
fn _178(it: &checkers::results::Check) { match it { checkers::results::Check { name, verdict, reason, hint, details, findings, their_reading, .. } => typed!(name: &'static str, verdict: checkers::Verdict, reason: Option<String>, hint: Option<String>, details: Vec<String>, findings: Option<checkers::results::Findings>, their_reading: Option<&'static str>) } }
fn _179(it: whitewater::Check) -> checkers::results::Check { it }
numbered!(checkers::results::Concern: ClientData = 0, NodeState = 1, Crash = 2, Liveness = 3, Doubt = 4);
fn _181(it: &checkers::results::Concern) { use checkers::results::Concern as It; let (It::ClientData | It::NodeState | It::Crash | It::Liveness | It::Doubt | _) = it; }
fn _182(it: &checkers::results::Counterexample) { match it { checkers::results::Counterexample { pattern, key, core, is_abridged, culprit, any_start, prefix_events, confirmed, minimal, explanation, guarantees, .. } => typed!(pattern: Option<checkers::Pattern>, key: Option<histories::Value>, core: Vec<checkers::CoreOperation>, is_abridged: bool, culprit: usize, any_start: bool, prefix_events: u64, confirmed: bool, minimal: bool, explanation: Vec<String>, guarantees: Option<checkers::Guarantees>) } }
fn _183(it: whitewater::Counterexample) -> checkers::results::Counterexample { it }
fn _184(it: &checkers::results::Cycle) { match it { checkers::results::Cycle { steps, rest, .. } => typed!(steps: Vec<checkers::results::Step>, rest: Option<String>) } }
numbered!(checkers::results::EdgeKind: Ww = 0, Wr = 1, Rw = 2, Process = 3, Realtime = 4, Found = 5);
fn _186(it: &checkers::results::EdgeKind) { use checkers::results::EdgeKind as It; let (It::Ww | It::Wr | It::Rw | It::Process | It::Realtime | It::Found | _) = it; }
fn _187(it: &checkers::results::Findings) { match it { checkers::results::Findings { counts, latencies, anomalies, isolation, .. } => typed!(counts: Vec<(&'static str, u64)>, latencies: Vec<checkers::Latency>, anomalies: Vec<checkers::results::Anomaly>, isolation: Option<checkers::results::Isolation>) } }
fn _188(it: whitewater::Findings) -> checkers::results::Findings { it }
fn _189(it: &checkers::results::Isolation) { match it { checkers::results::Isolation { violated, strongest, .. } => typed!(violated: Vec<&'static str>, strongest: Vec<&'static str>) } }
fn _190(it: &checkers::results::Report) { match it { checkers::results::Report { verdict, reason, operations, keys, checks, counterexample, .. } => typed!(verdict: checkers::Verdict, reason: Option<String>, operations: u64, keys: u64, checks: Vec<checkers::results::Check>, counterexample: Option<checkers::results::Counterexample>) } }
fn _191(it: whitewater::Report) -> checkers::results::Report { it }
fn _192(it: &checkers::results::Step) { match it { checkers::results::Step { from, to, kind, key, is_lost, overwrites, text, .. } => typed!(from: u64, to: u64, kind: Option<checkers::results::EdgeKind>, key: Option<histories::Value>, is_lost: bool, overwrites: bool, text: String) } }
const _: fn(&checkers::results::Counterexample, usize) -> Vec<String> = checkers::results::lanes;
const _: fn(&histories::Operations<'_>) -> Option<histories::Value> = checkers::analyses::starting_balances;
const _: &[checkers::analyses::Analysis] = <checkers::analyses::Analysis>::ALL;
const _: &[checkers::models::ModelKind] = <checkers::models::ModelKind>::ALL;
const _: fn(&'static str) -> checkers::results::Check = <checkers::results::Check>::valid;
const _: fn(&checkers::Cancel) -> Option<std::time::Instant> = <checkers::Cancel>::violated_at;
const _: fn(&checkers::models::ModelOptions, checkers::OnlineLimits) -> Result<checkers::Online, checkers::InitialError> = <checkers::Online>::built_in;
const _: fn(&checkers::results::Check) -> checkers::results::Concern = <checkers::results::Check>::concern;
const _: fn(&checkers::results::Findings, &str) -> Option<u64> = <checkers::results::Findings>::count;
const _: fn(&histories::Operations<'_>, &checkers::models::ModelOptions) -> Option<checkers::engines::Registers> = <checkers::engines::Registers>::of;
const _: fn(&histories::Operations<'_>, &checkers::models::ModelOptions) -> checkers::certificate::Header = <checkers::certificate::Header>::of;
const _: fn(&mut checkers::results::Check) = <checkers::results::Check>::forget_silence;
const _: fn(checkers::analyses::Analysis) -> &'static str = <checkers::analyses::Analysis>::as_str;
const _: fn(checkers::analyses::Analysis) -> Option<checkers::models::ModelKind> = <checkers::analyses::Analysis>::implied_by;
const _: fn(checkers::analyses::Analysis) -> bool = <checkers::analyses::Analysis>::is_by_key;
const _: fn(checkers::analyses::Analysis) -> bool = <checkers::analyses::Analysis>::is_of_transactions;
const _: fn(checkers::analyses::Analysis) -> checkers::models::Object = <checkers::analyses::Analysis>::object;
const _: fn(checkers::analyses::Analysis, &histories::Operations<'_>, &checkers::analyses::AnalysisContext<'_>) -> checkers::results::Check = <checkers::analyses::Analysis>::check;
const _: fn(checkers::models::ModelKind) -> &'static str = <checkers::models::ModelKind>::as_str;
const _: fn(checkers::models::ModelKind) -> bool = <checkers::models::ModelKind>::are_parts_keys;
const _: fn(checkers::models::ModelKind) -> bool = <checkers::models::ModelKind>::is_by_key;
const _: fn(checkers::models::ModelKind) -> checkers::models::ModelOptions = <checkers::models::ModelOptions>::new;
const _: fn(checkers::models::ModelKind) -> checkers::models::Object = <checkers::models::ModelKind>::object;
const _: fn(checkers::models::ModelOptions, Option<histories::Value>) -> checkers::models::ModelOptions = <checkers::models::ModelOptions>::with_initial;
const _: fn(checkers::models::ModelOptions, checkers::NilReads) -> checkers::models::ModelOptions = <checkers::models::ModelOptions>::with_nil_reads;
const _: fn(checkers::results::Check, Vec<String>) -> checkers::results::Check = <checkers::results::Check>::with_details;
const _: fn(checkers::results::Check, checkers::results::Concern) -> checkers::results::Check = <checkers::results::Check>::with_concern;
const _: fn(checkers::results::Check, checkers::results::Findings) -> checkers::results::Check = <checkers::results::Check>::with_findings;
const _: fn(u64, &histories::Event) -> histories::Operation = <checkers::Online>::pending;
const _: fn(u64, u64, Vec<checkers::results::Check>, Option<checkers::results::Counterexample>) -> checkers::results::Report = <checkers::results::Report>::new;
const _: for<'s> fn(&'s checkers::results::Anomaly) -> Option<&'s [checkers::results::Step]> = <checkers::results::Anomaly>::whole_cycle;
const _: for<'s> fn(&'s checkers::results::Anomaly) -> Vec<&'s str> = <checkers::results::Anomaly>::reasons;
const _: for<'s> fn(&'s checkers::results::Report) -> Option<&'s checkers::results::Check> = <checkers::results::Report>::leading;
const fn _226(a0: checkers::analyses::Analysis) -> &'static str { <checkers::analyses::Analysis>::as_str(a0) }
const fn _227(a0: checkers::models::ModelKind) -> &'static str { <checkers::models::ModelKind>::as_str(a0) }
fn _228(a0: &'static str, a1: impl Into<String>) -> checkers::results::Anomaly { <checkers::results::Anomaly>::violation(a0, a1) }
fn _229(a0: &'static str, a1: impl Into<String>) -> checkers::results::Check { <checkers::results::Check>::invalid(a0, a1) }
fn _230(a0: &'static str, a1: impl Into<String>) -> checkers::results::Check { <checkers::results::Check>::unknown(a0, a1) }
fn _231(a0: checkers::results::Check, a1: impl Into<String>) -> checkers::results::Check { <checkers::results::Check>::with_hint(a0, a1) }
fn _232(it: &'static str) -> impl From<checkers::Consistency> + From<checkers::Pattern> + From<checkers::Verdict> + From<checkers::analyses::Analysis> + From<checkers::models::ModelKind> { it }
fn _233(it: basics::Error) -> impl From<checkers::InitialError> + From<checkers::JudgeError> + From<checkers::ModelError> + From<checkers::UnknownAnalysis> + From<checkers::UnknownConsistency> + From<checkers::UnknownModel> { it }
fn _234(it: checkers::Analysis) -> impl Clone + Copy + Debug + Display + Eq + PartialEq + RefUnwindSafe + Send + Sync + TryFrom<checkers::analyses::Analysis, Error = basics::TooNew> + Unpin + UnwindSafe + basics::Released<Successor = checkers::analyses::Analysis, Error = basics::TooNew> + std::str::FromStr<Err = checkers::UnknownAnalysis> { it }
fn _235(it: checkers::Anomaly) -> impl Clone + Debug + Eq + From<checkers::results::Anomaly> + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + basics::Released<Successor = checkers::results::Anomaly, Error = std::convert::Infallible> + serde::Serialize { it }
fn _236(it: checkers::Check) -> impl Clone + Debug + Eq + From<checkers::results::Check> + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + basics::Released<Successor = checkers::results::Check, Error = std::convert::Infallible> + serde::Serialize { it }
fn _237(it: checkers::Consistency) -> impl Clone + Copy + Debug + Default + Display + Eq + Ord + PartialEq + PartialOrd + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + std::str::FromStr<Err = checkers::UnknownConsistency> + strum::VariantArray { it }
fn _238(it: checkers::Counterexample) -> impl Clone + Debug + From<checkers::results::Counterexample> + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + basics::Released<Successor = checkers::results::Counterexample, Error = std::convert::Infallible> + serde::Serialize { it }
fn _239(it: checkers::Findings) -> impl Clone + Debug + Default + Eq + From<checkers::results::Findings> + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + basics::Released<Successor = checkers::results::Findings, Error = std::convert::Infallible> + serde::Serialize { it }
fn _240(it: checkers::Judgement) -> impl Clone + Debug + From<checkers::judge::Judgement> + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + basics::Released<Successor = checkers::judge::Judgement, Error = std::convert::Infallible> { it }
fn _241(it: checkers::ModelKind) -> impl Clone + Copy + Debug + Display + Eq + PartialEq + RefUnwindSafe + Send + Sync + TryFrom<checkers::models::ModelKind, Error = basics::TooNew> + Unpin + UnwindSafe + basics::Released<Successor = checkers::models::ModelKind, Error = basics::TooNew> + std::str::FromStr<Err = checkers::UnknownModel> { it }
fn _242(it: checkers::ModelOptions) -> impl Clone + Debug + Eq + PartialEq + RefUnwindSafe + Send + Sync + TryFrom<checkers::models::ModelOptions, Error = basics::TooNew> + Unpin + UnwindSafe + basics::Released<Successor = checkers::models::ModelOptions, Error = basics::TooNew> { it }
fn _243(it: checkers::Pattern) -> impl Clone + Copy + Debug + Display + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize + std::hash::Hash { it }
fn _244(it: checkers::Report) -> impl Clone + Debug + From<checkers::results::Report> + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + basics::Released<Successor = checkers::results::Report, Error = std::convert::Infallible> + serde::Serialize { it }
fn _245(it: checkers::UnknownModel) -> impl Clone + Debug + Display + Eq + PartialEq + std::error::Error { it }
fn _246(it: checkers::analyses::Analysis) -> impl Clone + Copy + Debug + Display + Eq + From<checkers::Analysis> + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + std::hash::Hash + std::str::FromStr<Err = checkers::UnknownAnalysis> + strum::VariantArray { it }
fn _247(it: checkers::certificates::Allowed) -> impl Clone + Debug + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe { it }
fn _248(it: checkers::certificates::LongestOrder) -> impl Clone + Debug + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe { it }
fn _249(it: checkers::certificates::Placed) -> impl Clone + Debug + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe { it }
fn _250(it: checkers::judge::Judgement) -> impl Clone + Debug + From<checkers::Judgement> + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe { it }
fn _251(it: checkers::models::ModelKind) -> impl Clone + Copy + Debug + Display + Eq + From<checkers::ModelKind> + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + std::hash::Hash + std::str::FromStr<Err = checkers::UnknownModel> + strum::VariantArray { it }
fn _252(it: checkers::models::ModelOptions) -> impl Clone + Debug + Eq + From<checkers::ModelOptions> + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe { it }
fn _253(it: checkers::models::Object) -> impl Clone + Copy + Debug + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe { it }
fn _254(it: checkers::results::Anomaly) -> impl Clone + Debug + Eq + From<checkers::Anomaly> + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _255(it: checkers::results::Check) -> impl Clone + Debug + Eq + From<checkers::Check> + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _256(it: checkers::results::Concern) -> impl Clone + Copy + Debug + Eq + Ord + PartialEq + PartialOrd + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe { it }
fn _257(it: checkers::results::Counterexample) -> impl Clone + Debug + From<checkers::Counterexample> + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _258(it: checkers::results::Cycle) -> impl Clone + Debug + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _259(it: checkers::results::EdgeKind) -> impl Clone + Copy + Debug + Eq + Ord + PartialEq + PartialOrd + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize + std::hash::Hash { it }
fn _260(it: checkers::results::Findings) -> impl Clone + Debug + Default + Eq + From<checkers::Findings> + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _261(it: checkers::results::Isolation) -> impl Clone + Debug + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe { it }
fn _262(it: checkers::results::Report) -> impl Clone + Debug + From<checkers::Report> + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _263(it: checkers::results::Step) -> impl Clone + Debug + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _264<'_derivative_strum>(it: &'static str) -> impl From<&'_derivative_strum checkers::Consistency> + From<&'_derivative_strum checkers::Pattern> + From<&'_derivative_strum checkers::Verdict> { it }
fn _265<'a>() -> fn(&'a checkers::Limits, &'a checkers::Cancel) -> checkers::analyses::AnalysisContext<'a> { <checkers::analyses::AnalysisContext<'a>>::new }
fn _266<'a>(it: checkers::analyses::AnalysisContext<'a>) -> impl Clone + Copy + Debug + From<checkers::AnalysisContext<'a>> + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe { it }
fn _267<'m, M: Debug + checkers::Model>(it: checkers::certificate::Verifier<'m, M>) -> impl Debug where M::Op: Debug { it }
fn _268(it: &cluster::Cluster) { match it { cluster::Cluster { interfaces, .. } => typed!(interfaces: cluster::Interfaces) } }
fn _269(it: &cluster::ClusterOptions) { match it { cluster::ClusterOptions { teardown, restarts, joining, ordered_disks, supervision, names, programs, .. } => typed!(teardown: cluster::Teardown, restarts: BTreeMap<faults::Name, Vec<cluster::NodeCommand>>, joining: BTreeMap<faults::Name, cluster::Joining>, ordered_disks: bool, supervision: cluster::Supervision, names: Option<cluster::network::NameOptions>, programs: cluster::ProgramNames) } }
fn _270(it: &cluster::Interfaces) { match it { cluster::Interfaces { membership, commands, failpoints, .. } => typed!(membership: Result<Box<dyn faults::Membership + Send + Sync>, faults::Unavailable>, commands: Result<Box<dyn faults::Commands + Send + Sync>, faults::Unavailable>, failpoints: Result<Box<dyn faults::target::Failpoints + Send + Sync>, faults::Unavailable>) } }
fn _271(it: &cluster::Joining) { match it { cluster::Joining { args, files, .. } => typed!(args: Vec<std::ffi::OsString>, files: Vec<(PathBuf, String)>) } }
fn _272(it: cluster::OnStart) -> Arc<dyn Fn(&faults::Name, &cluster::Entrance) + Send + Sync> { it }
fn _273(it: cluster::ProgramNames) -> BTreeMap<faults::Name, BTreeMap<String, u8>> { it }
fn _274(it: &cluster::RestartPolicy) { match it { cluster::RestartPolicy { is_always, delay_ms, .. } => typed!(is_always: bool, delay_ms: u64) } }
fn _275(it: &cluster::Supervision) { match it { cluster::Supervision { policies, on_start, .. } => typed!(policies: BTreeMap<faults::Name, cluster::RestartPolicy>, on_start: Option<cluster::OnStart>) } }
const _: u16 = cluster::network::DNS_PORT;
fn _277(it: &cluster::network::NameOptions) { match it { cluster::network::NameOptions { scratch, fixed, .. } => typed!(scratch: PathBuf, fixed: Option<faults::Unavailable>) } }
fn _278(it: &cluster::remote::HostOptions) { match it { cluster::remote::HostOptions { teardown, programs, disk_faults, ordered_disks, own_data_dir, keep_data, capture_bytes, supervision, .. } => typed!(teardown: cluster::Teardown, programs: cluster::ProgramNames, disk_faults: bool, ordered_disks: bool, own_data_dir: bool, keep_data: bool, capture_bytes: Option<u32>, supervision: cluster::Supervision) } }
fn _279(it: &cluster::remote::Remote) { match it { cluster::remote::Remote { interfaces, .. } => typed!(interfaces: cluster::Interfaces) } }
fn _280(it: &cluster::remote::docker::Image) { match it { cluster::remote::docker::Image { entrypoint, cmd, working_dir, .. } => typed!(entrypoint: Option<Vec<String>>, cmd: Option<Vec<String>>, working_dir: String) } }
use cluster::sdk as _;
const _: &str = cluster::sdk::FOLDER;
const _: usize = cluster::sdk::LINE_BYTES_MAX;
const _: &str = cluster::sdk::LOG;
use cluster::trace as _;
const _: fn(bool) = cluster::trace::init;
const _: fn(&Path) -> cluster::trace::TraceFile = cluster::trace::into_file;
const _: fn(&Path, &str) -> std::io::Result<()> = cluster::write_file;
const _: fn(&Path) -> cluster::sdk::Collector = <cluster::sdk::Collector>::new;
const _: fn(&[cluster::remote::docker::Container], &[faults::Name]) -> Result<(cluster::remote::Remote, Vec<cluster::remote::NodePlace>), cluster::remote::RemoteError> = <cluster::remote::Remote>::contain_each;
const _: fn(&cluster::Cluster, &[faults::Name], bool, u64) -> basics::Result<(), cluster::ClusterError> = <cluster::Cluster>::launch;
const _: fn(&cluster::Cluster, &str) -> basics::Result<Vec<i32>, cluster::ClusterError> = <cluster::Cluster>::node_pids;
const _: fn(&cluster::Cluster, &str) -> bool = <cluster::Cluster>::stays_down;
const _: fn(&cluster::Cluster, &str, u64) -> basics::Result<(), cluster::ClusterError> = <cluster::Cluster>::await_ready;
const _: fn(&cluster::Logs) -> Vec<String> = <cluster::Logs>::last_lines;
const _: fn(&cluster::NodeExit) -> String = <cluster::NodeExit>::how;
const _: fn(&cluster::NodeExit) -> String = <cluster::NodeExit>::summary;
const _: fn(&cluster::remote::Remote, &str, &Path, &str) -> Result<(), cluster::remote::RemoteError> = <cluster::remote::Remote>::copy;
const _: fn(&mut cluster::sdk::Collector) -> std::io::Result<()> = <cluster::sdk::Collector>::finish;
const _: fn(&mut cluster::sdk::Collector) -> std::io::Result<bool> = <cluster::sdk::Collector>::collect;
const _: fn(&str, Vec<String>) -> cluster::remote::docker::Container = <cluster::remote::docker::Container>::new;
const _: fn(cluster::Cluster) -> basics::Result<(), cluster::ClusterError> = <cluster::Cluster>::stop;
const _: fn(cluster::ClusterSpec, cluster::ClusterOptions) -> basics::Result<cluster::Cluster, cluster::ClusterError> = <cluster::Cluster>::build;
const _: fn(cluster::ClusterSpec, cluster::ClusterOptions) -> basics::Result<cluster::Cluster, cluster::ClusterError> = <cluster::Cluster>::start_with;
const _: fn(cluster::ProgramSpec, &[(std::ffi::OsString, std::ffi::OsString)], &Path) -> Result<(cluster::Program, cluster::Logs), cluster::ClusterError> = <cluster::Program>::start_logged;
const _: fn(cluster::RestartPolicy, std::process::ExitStatus) -> bool = <cluster::RestartPolicy>::covers;
const _: for<'s> fn(&'s cluster::remote::Remote, &str) -> Option<&'s cluster::remote::docker::Image> = <cluster::remote::Remote>::image;
fn _308(a0: &mut cluster::NodeCommand, a1: impl Into<std::ffi::OsString>) { <cluster::NodeCommand>::start_in(a0, a1) }
fn _309(a0: cluster::Sandbox, a1: impl IntoIterator<Item = (String, String)>) -> cluster::Sandbox { <cluster::Sandbox>::env(a0, a1) }
fn _310(it: basics::Error) -> impl From<cluster::ClusterError> + From<cluster::SystemCall> + From<cluster::remote::RemoteError> + From<cluster::sandbox::SandboxError> { it }
fn _311(it: cluster::CaptureSpec) -> impl Clone + Debug + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _312(it: cluster::Cluster) -> impl Drop + Send + Sync + Unpin + faults::Boots + faults::Clocks + faults::Disks + faults::Limits + faults::Target + faults::Versions + faults::target::Replacements { it }
fn _313(it: cluster::ClusterOptions) -> impl Clone + Debug + Default + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe { it }
fn _314(it: cluster::Interfaces) -> impl Default + Send + Sync + Unpin { it }
fn _315(it: cluster::Joining) -> impl Clone + Debug + Default + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe { it }
fn _316(it: cluster::Logs) -> impl Clone + Debug + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe { it }
fn _317(it: cluster::RestartPolicy) -> impl Clone + Copy + Debug + Default + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _318(it: cluster::Supervision) -> impl Clone + Debug + Default + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe { it }
fn _319(it: cluster::network::NameOptions) -> impl Clone + Debug + Default + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe { it }
fn _320(it: cluster::network::Network) -> impl Debug + Send + Sync + Unpin + faults::Network + faults::target::Names { it }
fn _321(it: cluster::remote::docker::Container) -> impl Clone + Debug + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe { it }
fn _322(it: cluster::remote::docker::Image) -> impl Clone + Debug + Default + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe { it }
fn _323(it: cluster::sdk::Collector) -> impl Debug + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe { it }
fn _324(it: cluster::switch::LinkCounts) -> impl Clone + Copy + Debug + Default + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _325(it: cluster::switch::Simulated) -> impl Debug + Default + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + exact::Switch { it }
fn _326(it: cluster::trace::TraceFile) -> impl Debug + Drop + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe { it }
fn _327<'de>(it: cluster::CaptureSpec) -> impl serde::de::Deserialize<'de> { it }
fn _328<'de>(it: cluster::RestartPolicy) -> impl serde::de::Deserialize<'de> { it }
fn _329<'de>(it: cluster::remote::docker::Image) -> impl serde::de::Deserialize<'de> where cluster::remote::docker::Image: Default { it }
fn _330<'de>(it: cluster::switch::LinkCounts) -> impl serde::de::Deserialize<'de> { it }
fn _331(it: &exact::Body) { use exact::Body as It; match it { It::Tcp { 0: _0, .. } => typed!(_0: exact::Segment), It::Udp { 0: _0, .. } => typed!(_0: Vec<u8>), _ => {} } }
fn _332(it: &exact::Body) { use exact::Body as It; let (It::Tcp(_) | It::Udp(_)) = it; }
const _: &str = exact::FOLDER;
fn _334(it: &exact::Held) { match it { exact::Held { thread, call, held_ms, .. } => typed!(thread: String, call: String, held_ms: u64) } }
fn _335(it: &exact::Held) { let exact::Held { thread: _, call: _, held_ms: _ } = it; }
fn _336(it: &exact::Packet) { match it { exact::Packet { from, to, body, .. } => typed!(from: std::net::SocketAddrV4, to: std::net::SocketAddrV4, body: exact::Body) } }
fn _337(it: &exact::Packet) { let exact::Packet { from: _, to: _, body: _ } = it; }
fn _338(it: &exact::Plug) { match it { exact::Plug { name, port, address, is_node, .. } => typed!(name: String, port: usize, address: std::net::Ipv4Addr, is_node: bool) } }
fn _339(it: &exact::Plug) { let exact::Plug { name: _, port: _, address: _, is_node: _ } = it; }
fn _340(it: &exact::Record) { match it { exact::Record { version, steps, digest, virtual_ms, hosts, machine, inputs, shortfalls, asked_to_stop, difference, stopped, .. } => typed!(version: u32, steps: u64, digest: String, virtual_ms: u64, hosts: BTreeMap<u8, String>, machine: String, inputs: BTreeMap<PathBuf, String>, shortfalls: exact::record::Shortfalls, asked_to_stop: Option<u64>, difference: Option<exact::record::Place>, stopped: Vec<exact::record::Stopped>) } }
fn _341(it: exact::record::Record) -> exact::Record { it }
fn _342(it: &exact::Replay) { match it { exact::Replay { original, fork, until_ms, .. } => typed!(original: Option<PathBuf>, fork: Option<(u64, u64)>, until_ms: Option<u64>) } }
fn _343(it: &exact::Replay) { let exact::Replay { original: _, fork: _, until_ms: _ } = it; }
fn _344(it: &exact::Request) { use exact::Request as It; match it { It::Plug { 0: _0, .. } => typed!(_0: exact::Plug), It::Switch { 0: _0, .. } => typed!(_0: serde_json::Value), It::Begin => {}, It::Reset { 0: _0, 1: _1, 2: _2, .. } => typed!(_0: String, _1: Vec<std::net::Ipv4Addr>, _2: Vec<u16>), It::Distort { 0: _0, 1: _1, 2: _2, .. } => typed!(_0: String, _1: faults::Clock, _2: Vec<(u64, faults::Distortion)>), It::Boot { 0: _0, 1: _1, .. } => typed!(_0: String, _1: u64), It::Hold { 0: _0, 1: _1, 2: _2, .. } => typed!(_0: String, _1: u64, _2: u64), It::Release { 0: _0, 1: _1, .. } => typed!(_0: String, _1: u64), It::IsAskedToStop { 0: _0, .. } => typed!(_0: PathBuf), It::Shortfalls => {}, _ => {} } }
fn _345(it: &exact::Request) { use exact::Request as It; let (It::Plug(_) | It::Switch(_) | It::Begin | It::Reset(_, _, _) | It::Distort(_, _, _) | It::Boot(_, _) | It::Hold(_, _, _) | It::Release(_, _) | It::IsAskedToStop(_) | It::Shortfalls) = it; }
fn _346(it: &exact::Segment) { match it { exact::Segment { sequence, acknowledged, flags, window, data, .. } => typed!(sequence: u32, acknowledged: u32, flags: u8, window: u16, data: Vec<u8>) } }
fn _347(it: &exact::Segment) { let exact::Segment { sequence: _, acknowledged: _, flags: _, window: _, data: _ } = it; }
fn _348(it: &exact::Settings) { match it { exact::Settings { seed, folder, variables, processor, limit_ms, replay, .. } => typed!(seed: u64, folder: PathBuf, variables: BTreeMap<String, String>, processor: Option<usize>, limit_ms: u64, replay: exact::Replay) } }
fn _349(it: &exact::Settings) { let exact::Settings { seed: _, folder: _, variables: _, processor: _, limit_ms: _, replay: _ } = it; }
fn _350(it: &exact::Shift) { match it { exact::Shift { before_us, after_us, .. } => typed!(before_us: i64, after_us: i64) } }
fn _351(it: &exact::Shift) { let exact::Shift { before_us: _, after_us: _ } = it; }
fn _352(_: &dyn exact::Switch) {  }
fn _353<Me: exact::Switch>() -> fn(&mut Me, usize, &exact::Packet, u64) { <Me as exact::Switch>::offer }
fn _354<Me: exact::Switch>() -> fn(&mut Me, u64) -> Vec<(usize, exact::Packet)> { <Me as exact::Switch>::take }
fn _355<Me: exact::Switch>() -> fn(&Me) -> Option<u64> { <Me as exact::Switch>::next_ns }
fn _356<Me: exact::Switch>() -> fn(&mut Me, serde_json::Value, u64) -> basics::Result<serde_json::Value> { <Me as exact::Switch>::answer }
fn _357() { struct Mine<Me>(Me); impl<Me> exact::Switch for Mine<Me> { fn offer(self: &mut Self, _: usize, _: &exact::Packet, _: u64) { panic!() } fn take(self: &mut Self, _: u64) -> Vec<(usize, exact::Packet)> { panic!() } fn next_ns(self: &Self) -> Option<u64> { panic!() } fn answer(self: &mut Self, _: serde_json::Value, _: u64) -> basics::Result<serde_json::Value> { panic!() } } }
const _: fn() -> bool = exact::is_inside;
use exact::record as _;
const _: &str = exact::record::FOLDER;
fn _361(it: &exact::record::Message) { match it { exact::record::Message { sent_ns, arrived_ns, bytes, from, to, .. } => typed!(sent_ns: u64, arrived_ns: Option<u64>, bytes: u32, from: u8, to: u8) } }
fn _362(it: &exact::record::Message) { let exact::record::Message { sent_ns: _, arrived_ns: _, bytes: _, from: _, to: _ } = it; }
fn _363(it: &exact::record::Place) { match it { exact::record::Place { step, time_us, host, thread, thread_id, call, .. } => typed!(step: u64, time_us: Option<u64>, host: Option<String>, thread: String, thread_id: i32, call: String) } }
fn _364(it: &exact::record::Place) { let exact::record::Place { step: _, time_us: _, host: _, thread: _, thread_id: _, call: _ } = it; }
fn _365(it: &exact::record::Shortfalls) { match it { exact::record::Shortfalls { gaps, refused, preempted, .. } => typed!(gaps: BTreeMap<String, exact::record::Place>, refused: BTreeSet<String>, preempted: Option<exact::record::Place>) } }
fn _366(it: &exact::record::Shortfalls) { let exact::record::Shortfalls { gaps: _, refused: _, preempted: _ } = it; }
fn _367(it: &exact::record::Stopped) { match it { exact::record::Stopped { node, program, pid, .. } => typed!(node: String, program: String, pid: i32) } }
fn _368(it: &exact::record::Stopped) { let exact::record::Stopped { node: _, program: _, pid: _ } = it; }
const _: u32 = exact::record::VERSION;
const _: fn(&exact::Settings, std::process::Command, Box<dyn exact::Switch>) -> basics::Result<u8> = exact::supervise;
const _: fn(&Path) -> basics::Result<Option<exact::Record>> = <exact::Record>::read;
const _: fn(&Path) -> basics::Result<Vec<exact::record::Message>> = <exact::record::Message>::read_all;
const _: fn(&exact::Segment, u8) -> bool = <exact::Segment>::has;
const _: u8 = <exact::Segment>::ACK;
const _: u8 = <exact::Segment>::FIN;
const _: u8 = <exact::Segment>::RST;
const _: u8 = <exact::Segment>::SYN;
fn _378(it: exact::Body) -> impl Clone + Debug + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe { it }
fn _379(it: exact::Held) -> impl Clone + Debug + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _380(it: exact::Packet) -> impl Clone + Debug + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe { it }
fn _381(it: exact::Plug) -> impl Clone + Debug + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _382(it: exact::Record) -> impl Clone + Debug + Default + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _383(it: exact::Replay) -> impl Clone + Debug + Default + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _384(it: exact::Request) -> impl Clone + Debug + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _385(it: exact::Segment) -> impl Clone + Debug + Default + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe { it }
fn _386(it: exact::Settings) -> impl Clone + Debug + Default + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _387(it: exact::Shift) -> impl Clone + Debug + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _388(it: exact::record::Message) -> impl Clone + Copy + Debug + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe { it }
fn _389(it: exact::record::Place) -> impl Clone + Debug + Default + Display + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _390(it: exact::record::Shortfalls) -> impl Clone + Debug + Default + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _391(it: exact::record::Stopped) -> impl Clone + Debug + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _392<'a>() -> fn(&'a exact::Record, &exact::Record) -> Vec<&'a Path> { <exact::Record>::changed_inputs }
fn _393<'de>(it: exact::Held) -> impl serde::de::Deserialize<'de> { it }
fn _394<'de>(it: exact::Plug) -> impl serde::de::Deserialize<'de> { it }
fn _395<'de>(it: exact::Record) -> impl serde::de::Deserialize<'de> where exact::Record: Default { it }
fn _396<'de>(it: exact::Replay) -> impl serde::de::Deserialize<'de> { it }
fn _397<'de>(it: exact::Request) -> impl serde::de::Deserialize<'de> { it }
fn _398<'de>(it: exact::Settings) -> impl serde::de::Deserialize<'de> { it }
fn _399<'de>(it: exact::Shift) -> impl serde::de::Deserialize<'de> { it }
fn _400<'de>(it: exact::record::Place) -> impl serde::de::Deserialize<'de> { it }
fn _401<'de>(it: exact::record::Shortfalls) -> impl serde::de::Deserialize<'de> where exact::record::Shortfalls: Default { it }
fn _402<'de>(it: exact::record::Stopped) -> impl serde::de::Deserialize<'de> { it }
fn _403<T: serde::de::DeserializeOwned>() -> fn(&exact::Request) -> basics::Result<T> { <exact::Request>::ask::<T> }
fn _404(it: faults::kinds::BitFlip) -> faults::BitFlip { it }
use faults::target::Boots as _;
const _: &str = faults::target::CLIENTS;
fn _407(it: faults::target::Checksums) -> faults::Checksums { it }
fn _408(it: faults::target::Clock) -> faults::Clock { it }
fn _409(it: faults::kinds::ClockDrift) -> faults::ClockDrift { it }
fn _410(it: faults::kinds::ClockFreeze) -> faults::ClockFreeze { it }
fn _411(it: faults::kinds::ClockJump) -> faults::ClockJump { it }
fn _412(it: faults::kinds::ClockStrobe) -> faults::ClockStrobe { it }
use faults::target::Clocks as _;
fn _414<Me: faults::Commands>() -> fn(&Me, &str) -> Option<faults::target::Purpose> { <Me as faults::Commands>::purpose }
fn _415<Me: faults::Commands>() -> fn(&Me, &str, &str, Option<&str>) -> Result<faults::target::Job, faults::TargetError> { <Me as faults::Commands>::begin }
use faults::target::Commands as _;
fn _417(it: faults::kinds::Corrupt) -> faults::Corrupt { it }
fn _418(it: faults::kinds::CpuQuota) -> faults::CpuQuota { it }
fn _419(it: faults::target::Crash) -> faults::Crash { it }
fn _420(it: faults::kinds::CrashKind) -> faults::CrashKind { it }
fn _421(it: faults::kinds::CrashLoop) -> faults::CrashLoop { it }
fn _422(it: faults::target::Damage) -> faults::Damage { it }
fn _423(it: faults::kinds::Delay) -> faults::Delay { it }
fn _424(it: faults::target::Delays) -> faults::Delays { it }
fn _425(it: faults::aim::Direction) -> faults::Direction { it }
fn _426(it: faults::kinds::DiskFull) -> faults::DiskFull { it }
fn _427(it: faults::target::DiskOperation) -> faults::DiskOperation { it }
fn _428(it: faults::target::DiskRule) -> faults::DiskRule { it }
fn _429<Me: faults::Disks>() -> fn(&Me, &str, u64, &faults::target::Trap) -> Result<histories::Value, faults::TargetError> { <Me as faults::Disks>::set_trap }
fn _430<Me: faults::Disks>() -> fn(&Me, &str, u64) -> Result<bool, faults::TargetError> { <Me as faults::Disks>::has_fired }
fn _431<Me: faults::Disks>() -> fn(&Me, &str, &faults::target::FileAccess) -> Result<bool, faults::TargetError> { <Me as faults::Disks>::has_seen }
fn _432<Me: faults::Disks>() -> fn(&Me, &str) -> Result<faults::target::Census, faults::TargetError> { <Me as faults::Disks>::take_census }
fn _433<Me: faults::Disks>() -> fn(&Me, &str, &faults::target::Harm) -> Result<histories::Value, faults::TargetError> { <Me as faults::Disks>::harm }
use faults::target::Disks as _;
fn _435(it: faults::target::Distortion) -> faults::Distortion { it }
fn _436(it: faults::target::Distribution) -> faults::Distribution { it }
fn _437(it: faults::kinds::Duplicate) -> faults::Duplicate { it }
fn _438(it: faults::kinds::FdLimit) -> faults::FdLimit { it }
fn _439(it: faults::kinds::IoError) -> faults::IoError { it }
fn _440(it: faults::kinds::Kill) -> faults::Kill { it }
fn _441(it: faults::kinds::KillAtStart) -> faults::KillAtStart { it }
fn _442(it: faults::injector::LedgerError) -> faults::LedgerError { it }
fn _443(it: faults::target::LimitShown) -> faults::LimitShown { it }
use faults::target::Limits as _;
fn _445(it: faults::target::Link) -> faults::Link { it }
fn _446(it: faults::kinds::Loss) -> faults::Loss { it }
fn _447(it: faults::kinds::LyingFsync) -> faults::LyingFsync { it }
fn _448(it: faults::kinds::MemberChange) -> faults::MemberChange { it }
fn _449<Me: faults::Membership>() -> fn(&Me) -> Result<(), faults::Unavailable> { <Me as faults::Membership>::can_readmit }
use faults::target::Membership as _;
fn _451(it: faults::kinds::MemoryLimit) -> faults::MemoryLimit { it }
fn _452(it: faults::kinds::Moment) -> faults::Moment { it }
fn _453(it: faults::target::Name) -> Arc<str> { it }
use faults::target::Network as _;
fn _455(it: faults::target::NetworkAbility) -> faults::NetworkAbility { it }
fn _456(it: faults::target::Part) -> faults::Part { it }
fn _457(it: faults::kinds::Partition) -> faults::Partition { it }
fn _458(it: faults::kinds::Pause) -> faults::Pause { it }
fn _459(it: faults::aim::Peers) -> faults::Peers { it }
fn _460(it: faults::kinds::PowerLoss) -> faults::PowerLoss { it }
fn _461(it: faults::schedule::Problem) -> faults::Problem { it }
fn _462(it: faults::kinds::Profile) -> faults::Profile { it }
fn _463(it: faults::kinds::RateLimit) -> faults::RateLimit { it }
fn _464(it: faults::kinds::Reboot) -> faults::Reboot { it }
fn _465(it: faults::kinds::RefuseConnections) -> faults::RefuseConnections { it }
fn _466(it: faults::kinds::Reorder) -> faults::Reorder { it }
fn _467(it: faults::kinds::ResetConnections) -> faults::ResetConnections { it }
fn _468(it: faults::target::Resource) -> faults::Resource { it }
fn _469(it: faults::kinds::Restart) -> faults::Restart { it }
fn _470(it: faults::schedule::Rhythm) -> faults::Rhythm { it }
fn _471(it: faults::aim::Role) -> faults::Role { it }
fn _472(it: faults::kinds::Rollback) -> faults::Rollback { it }
fn _473(it: faults::target::Rule) -> faults::Rule { it }
fn _474(it: faults::target::RuleCounts) -> faults::RuleCounts { it }
fn _475(it: faults::schedule::ScheduleError) -> faults::ScheduleError { it }
fn _476(it: faults::aim::Shape) -> faults::Shape { it }
fn _477(it: faults::kinds::SlowFsync) -> faults::SlowFsync { it }
fn _478(it: faults::kinds::SlowStart) -> faults::SlowStart { it }
fn _479(it: faults::target::Spot) -> faults::Spot { it }
fn _480<Me: faults::Target>() -> fn(&Me, &str, &str, &str) -> Result<(), faults::TargetError> { <Me as faults::Target>::set_variable }
fn _481<Me: faults::Target>() -> fn(&Me, &str, &str, faults::target::ProgramAction) -> Result<histories::Value, faults::TargetError> { <Me as faults::Target>::on_program }
fn _482<Me: faults::Target>() -> for<'s> fn(&'s Me) -> Result<&'s dyn faults::target::Replacements, faults::Unavailable> { <Me as faults::Target>::replacements }
fn _483<Me: faults::Target>() -> for<'s> fn(&'s Me) -> Result<&'s dyn faults::target::Failpoints, faults::Unavailable> { <Me as faults::Target>::failpoints }
fn _484<Me: faults::Target>() -> for<'s> fn(&'s Me) -> Result<&'s dyn faults::target::Names, faults::Unavailable> { <Me as faults::Target>::names }
fn _485<Me: faults::Target>() -> for<'s> fn(&'s Me) -> Result<&'s dyn faults::target::Threads, faults::Unavailable> { <Me as faults::Target>::threads }
use faults::target::Target as _;
fn _487(it: faults::target::TargetError) -> faults::TargetError { it }
fn _488(it: faults::scenario::Timing) -> faults::Timing { it }
fn _489(it: faults::kinds::TornWrite) -> faults::TornWrite { it }
fn _490(it: faults::target::Treatment) -> faults::Treatment { it }
fn _491(it: faults::target::Unavailable) -> faults::Unavailable { it }
fn _492(it: faults::kinds::Upgrade) -> faults::Upgrade { it }
use faults::target::Versions as _;
use faults::aim as _;
fn _495(it: &faults::aim::Group) { match it { faults::aim::Group { name, nodes, is_main, neighbours, programs, spared, .. } => typed!(name: Option<faults::Name>, nodes: Vec<faults::Name>, is_main: bool, neighbours: Vec<faults::Name>, programs: Vec<(faults::Name, Vec<faults::Name>)>, spared: Vec<faults::kinds::Kind>) } }
fn _496(it: &faults::aim::Reach) { match it { faults::aim::Reach { group, with, whole_group, program, .. } => typed!(group: Option<faults::Name>, with: Vec<faults::Name>, whole_group: bool, program: Option<faults::Name>) } }
use faults::evidence as _;
fn _498(it: &faults::evidence::DiskHits) { match it { faults::evidence::DiskHits { hits, at, crash, .. } => typed!(hits: u64, at: Option<faults::target::FileAccess>, crash: Option<faults::evidence::Losses>) } }
fn _499(it: &faults::evidence::FailpointHit) { match it { faults::evidence::FailpointHit { point, fired, crashed, passes, .. } => typed!(point: String, fired: bool, crashed: bool, passes: Option<u64>) } }
fn _500(it: &faults::evidence::Losses) { match it { faults::evidence::Losses { lost_bytes, lost_names, lost_truncations, files, names, torn_bytes, written_back, stranded, .. } => typed!(lost_bytes: u64, lost_names: u64, lost_truncations: u64, files: Vec<(String, u64)>, names: Vec<faults::evidence::NameChange>, torn_bytes: u64, written_back: u64, stranded: Vec<(String, u64)>) } }
fn _501(it: &faults::evidence::NameChange) { use faults::evidence::NameChange as It; match it { It::Create { 0: _0, .. } => typed!(_0: String), It::Remove { 0: _0, .. } => typed!(_0: String), It::Rename { from, to, .. } => typed!(from: String, to: String), _ => {} } }
fn _502(it: &faults::evidence::NameChange) { use faults::evidence::NameChange as It; let (It::Create(_) | It::Remove(_) | It::Rename { from: _, to: _ } | _) = it; }
fn _503(it: &faults::evidence::Parameters) { match it { faults::evidence::Parameters { shape, cut, flap_period_ms, operation, learner, program, point, with, whole_group, .. } => typed!(shape: Option<faults::Shape>, cut: Vec<(faults::Name, faults::Name)>, flap_period_ms: u64, operation: Option<faults::DiskOperation>, learner: bool, program: Option<faults::Name>, point: Option<String>, with: Vec<faults::Name>, whole_group: bool) } }
const _: fn(&histories::FaultSpan) -> bool = faults::evidence::has_promoted;
use faults::injector as _;
const _: fn(&str) -> Result<Vec<(u64, faults::kinds::Undo)>, faults::LedgerError> = faults::injector::open_undos;
use faults::kinds as _;
fn _508(it: &faults::kinds::Action) { use faults::kinds::Action as It; match it { It::Kill { 0: _0, .. } => typed!(_0: faults::Kill), It::Pause { 0: _0, .. } => typed!(_0: faults::Pause), It::Partition { 0: _0, .. } => typed!(_0: faults::Partition), It::Delay { 0: _0, .. } => typed!(_0: faults::Delay), It::Loss { 0: _0, .. } => typed!(_0: faults::Loss), It::Duplicate { 0: _0, .. } => typed!(_0: faults::Duplicate), It::Reorder { 0: _0, .. } => typed!(_0: faults::Reorder), It::Corrupt { 0: _0, .. } => typed!(_0: faults::Corrupt), It::RateLimit { 0: _0, .. } => typed!(_0: faults::RateLimit), It::RefuseConnections { 0: _0, .. } => typed!(_0: faults::RefuseConnections), It::ResetConnections { 0: _0, .. } => typed!(_0: faults::ResetConnections), It::ClockJump { 0: _0, .. } => typed!(_0: faults::ClockJump), It::ClockDrift { 0: _0, .. } => typed!(_0: faults::ClockDrift), It::ClockFreeze { 0: _0, .. } => typed!(_0: faults::ClockFreeze), It::ClockStrobe { 0: _0, .. } => typed!(_0: faults::ClockStrobe), It::Restart { 0: _0, .. } => typed!(_0: faults::Restart), It::CrashLoop { 0: _0, .. } => typed!(_0: faults::CrashLoop), It::KillAtStart { 0: _0, .. } => typed!(_0: faults::KillAtStart), It::Reboot { 0: _0, .. } => typed!(_0: faults::Reboot), It::CpuQuota { 0: _0, .. } => typed!(_0: faults::CpuQuota), It::SlowStart { 0: _0, .. } => typed!(_0: faults::SlowStart), It::MemoryLimit { 0: _0, .. } => typed!(_0: faults::MemoryLimit), It::FdLimit { 0: _0, .. } => typed!(_0: faults::FdLimit), It::PowerLoss { 0: _0, .. } => typed!(_0: faults::PowerLoss), It::CrashPoint { 0: _0, .. } => typed!(_0: faults::kinds::CrashPoint), It::TornWrite { 0: _0, .. } => typed!(_0: faults::TornWrite), It::BitFlip { 0: _0, .. } => typed!(_0: faults::BitFlip), It::IoError { 0: _0, .. } => typed!(_0: faults::IoError), It::DiskFull { 0: _0, .. } => typed!(_0: faults::DiskFull), It::SlowFsync { 0: _0, .. } => typed!(_0: faults::SlowFsync), It::LyingFsync { 0: _0, .. } => typed!(_0: faults::LyingFsync), It::MemberChange { 0: _0, .. } => typed!(_0: faults::MemberChange), It::Command { 0: _0, .. } => typed!(_0: faults::kinds::Command), It::Upgrade { 0: _0, .. } => typed!(_0: faults::Upgrade), It::Rollback { 0: _0, .. } => typed!(_0: faults::Rollback), It::TruncateFile { 0: _0, .. } => typed!(_0: faults::kinds::TruncateFile), It::DeleteFile { 0: _0, .. } => typed!(_0: faults::kinds::DeleteFile), It::RestoreData { 0: _0, .. } => typed!(_0: faults::kinds::RestoreData), It::Replace { 0: _0, .. } => typed!(_0: faults::kinds::Replace), It::DnsFailure { 0: _0, .. } => typed!(_0: faults::kinds::DnsFailure), It::NewAddress { 0: _0, .. } => typed!(_0: faults::kinds::NewAddress), It::Failpoint { 0: _0, .. } => typed!(_0: faults::kinds::Failpoint), It::PauseThread { 0: _0, .. } => typed!(_0: faults::kinds::PauseThread), _ => {} } }
fn _509(it: &faults::kinds::Action) { use faults::kinds::Action as It; let (It::Kill(_) | It::Pause(_) | It::Partition(_) | It::Delay(_) | It::Loss(_) | It::Duplicate(_) | It::Reorder(_) | It::Corrupt(_) | It::RateLimit(_) | It::RefuseConnections(_) | It::ResetConnections(_) | It::ClockJump(_) | It::ClockDrift(_) | It::ClockFreeze(_) | It::ClockStrobe(_) | It::Restart(_) | It::CrashLoop(_) | It::KillAtStart(_) | It::Reboot(_) | It::CpuQuota(_) | It::SlowStart(_) | It::MemoryLimit(_) | It::FdLimit(_) | It::PowerLoss(_) | It::CrashPoint(_) | It::TornWrite(_) | It::BitFlip(_) | It::IoError(_) | It::DiskFull(_) | It::SlowFsync(_) | It::LyingFsync(_) | It::MemberChange(_) | It::Command(_) | It::Upgrade(_) | It::Rollback(_) | It::TruncateFile(_) | It::DeleteFile(_) | It::RestoreData(_) | It::Replace(_) | It::DnsFailure(_) | It::NewAddress(_) | It::Failpoint(_) | It::PauseThread(_) | _) = it; }
fn _510(it: &faults::kinds::Command) { match it { faults::kinds::Command { target, name, wait_ms, .. } => typed!(target: faults::Role, name: String, wait_ms: Option<u64>) } }
fn _511(it: &faults::kinds::CrashPoint) { match it { faults::kinds::CrashPoint { target, operation, path, nth, moment, crash, later, stall_ms, .. } => typed!(target: faults::Role, operation: faults::target::FileOperation, path: String, nth: u64, moment: faults::Moment, crash: faults::CrashKind, later: u64, stall_ms: u64) } }
fn _512(it: &faults::kinds::DeleteFile) { match it { faults::kinds::DeleteFile { target, path, positions, .. } => typed!(target: faults::Role, path: String, positions: u64) } }
fn _513(it: &faults::kinds::DnsFailure) { match it { faults::kinds::DnsFailure { target, reset, .. } => typed!(target: faults::Role, reset: bool) } }
fn _514(it: &faults::kinds::DnsFailure) { let faults::kinds::DnsFailure { target: _, reset: _ } = it; }
fn _515(it: &faults::kinds::Failpoint) { match it { faults::kinds::Failpoint { target, point, pick, action, nth, sleep_ms, .. } => typed!(target: faults::Role, point: Option<String>, pick: u64, action: faults::kinds::FailpointAction, nth: u64, sleep_ms: u64) } }
numbered!(faults::kinds::FailpointAction: Crash = 0, Sleep = 1);
fn _517(it: &faults::kinds::FailpointAction) { use faults::kinds::FailpointAction as It; let (It::Crash | It::Sleep | _) = it; }
numbered!(faults::kinds::Family: Process = 0, Network = 1, Clock = 2, Resource = 3, Disk = 4, Administration = 5);
fn _519(it: &faults::kinds::Family) { use faults::kinds::Family as It; let (It::Process | It::Network | It::Clock | It::Resource | It::Disk | It::Administration | _) = it; }
numbered!(faults::kinds::Kind: Kill = 0, Pause = 1, Partition = 2, Delay = 3, Loss = 4, Duplicate = 5, Reorder = 6, Corrupt = 7, RateLimit = 8, RefuseConnections = 9, ResetConnections = 10, ClockJump = 11, ClockDrift = 12, ClockFreeze = 13, ClockStrobe = 14, Restart = 15, CrashLoop = 16, KillAtStart = 17, Reboot = 18, CpuQuota = 19, SlowStart = 20, MemoryLimit = 21, FdLimit = 22, PowerLoss = 23, CrashPoint = 24, TornWrite = 25, BitFlip = 26, IoError = 27, DiskFull = 28, SlowFsync = 29, LyingFsync = 30, MemberChange = 31, Command = 32, Upgrade = 33, Rollback = 34, TruncateFile = 35, DeleteFile = 36, RestoreData = 37, Replace = 38, DnsFailure = 39, NewAddress = 40, Failpoint = 41, PauseThread = 42);
fn _521(it: &faults::kinds::Kind) { use faults::kinds::Kind as It; let (It::Kill | It::Pause | It::Partition | It::Delay | It::Loss | It::Duplicate | It::Reorder | It::Corrupt | It::RateLimit | It::RefuseConnections | It::ResetConnections | It::ClockJump | It::ClockDrift | It::ClockFreeze | It::ClockStrobe | It::Restart | It::CrashLoop | It::KillAtStart | It::Reboot | It::CpuQuota | It::SlowStart | It::MemoryLimit | It::FdLimit | It::PowerLoss | It::CrashPoint | It::TornWrite | It::BitFlip | It::IoError | It::DiskFull | It::SlowFsync | It::LyingFsync | It::MemberChange | It::Command | It::Upgrade | It::Rollback | It::TruncateFile | It::DeleteFile | It::RestoreData | It::Replace | It::DnsFailure | It::NewAddress | It::Failpoint | It::PauseThread | _) = it; }
fn _522(it: &faults::kinds::NewAddress) { match it { faults::kinds::NewAddress { target, .. } => typed!(target: faults::Role) } }
fn _523(it: &faults::kinds::NewAddress) { let faults::kinds::NewAddress { target: _ } = it; }
fn _524(it: &faults::kinds::PauseThread) { match it { faults::kinds::PauseThread { target, skip, .. } => typed!(target: faults::Role, skip: u64) } }
fn _525(it: &faults::kinds::PauseThread) { let faults::kinds::PauseThread { target: _, skip: _ } = it; }
fn _526(it: &faults::kinds::Point) { match it { faults::kinds::Point { access, moment, crash, .. } => typed!(access: faults::target::FileAccess, moment: faults::Moment, crash: faults::CrashKind) } }
numbered!(faults::kinds::Processes: Untouched = 0, MayExit = 1, Paused = 2, Killed = 3, ShutDown = 4, Interrupted = 5);
fn _528(it: &faults::kinds::Processes) { use faults::kinds::Processes as It; let (It::Untouched | It::MayExit | It::Paused | It::Killed | It::ShutDown | It::Interrupted | _) = it; }
fn _529(it: &faults::kinds::Replace) { match it { faults::kinds::Replace { target, wait_ms, .. } => typed!(target: faults::Role, wait_ms: u64) } }
fn _530(it: &faults::kinds::RestoreData) { match it { faults::kinds::RestoreData { target, .. } => typed!(target: faults::Role) } }
fn _531(it: &faults::kinds::TruncateFile) { match it { faults::kinds::TruncateFile { target, path, last_bytes, positions, .. } => typed!(target: faults::Role, path: String, last_bytes: u64, positions: u64) } }
fn _532(it: &faults::kinds::Undo) { use faults::kinds::Undo as It; match it { It::Start { 0: _0, .. } => typed!(_0: Vec<faults::Name>), It::Resume { 0: _0, .. } => typed!(_0: Vec<faults::Name>), It::Rejoin { 0: _0, .. } => typed!(_0: Vec<faults::Link>), It::TrueTime { 0: _0, .. } => typed!(_0: Vec<faults::Name>), It::Clear { 0: _0, .. } => typed!(_0: Vec<faults::Link>), It::Nothing => {}, It::Mend { 0: _0, .. } => typed!(_0: Vec<faults::Name>), It::Readmit { 0: _0, .. } => typed!(_0: Vec<faults::Name>), It::Lift { 0: _0, 1: _1, .. } => typed!(_0: faults::kinds::Kind, _1: Vec<faults::Name>), It::FinishUpgrade => {}, It::UpgradeAgain { 0: _0, .. } => typed!(_0: Vec<faults::Name>), It::Replace { 0: _0, .. } => typed!(_0: Vec<faults::Name>), It::Resolve { 0: _0, .. } => typed!(_0: Vec<faults::Name>), It::Disarm { 0: _0, .. } => typed!(_0: Vec<faults::Name>), _ => {} } }
fn _533(it: &faults::kinds::Undo) { use faults::kinds::Undo as It; let (It::Start(_) | It::Resume(_) | It::Rejoin(_) | It::TrueTime(_) | It::Clear(_) | It::Nothing | It::Mend(_) | It::Readmit(_) | It::Lift(_, _) | It::FinishUpgrade | It::UpgradeAgain(_) | It::Replace(_) | It::Resolve(_) | It::Disarm(_) | _) = it; }
use faults::liveness as _;
const _: u64 = faults::liveness::BACK_OFF_MAX_MS;
const _: u64 = faults::liveness::ELECTIONS_PER_NODE;
const _: u64 = faults::liveness::LIMIT_MIN_MS;
const _: u64 = faults::liveness::PROMOTION_KNOWN_MS;
const _: fn(u64, usize) -> u64 = faults::liveness::limit_ms;
const _: fn() -> faults::Unavailable = faults::target::no_commands;
const _: fn() -> faults::Unavailable = faults::target::no_versions;
use faults::scenario as _;
numbered!(faults::scenario::Load: Any = 0, Writes = 1, Log = 2, Reads = 3, Dense = 4);
fn _544(it: &faults::scenario::Load) { use faults::scenario::Load as It; let (It::Any | It::Writes | It::Log | It::Reads | It::Dense | _) = it; }
fn _545(it: &faults::scenario::Offer) { match it { faults::scenario::Offer { name, does, .. } => typed!(name: String, does: Option<faults::target::Purpose>) } }
numbered!(faults::scenario::Scenario: SingleFaults = 0, Failover = 1, FailoverOnBadLinks = 2, SplitVote = 3, RestartInElection = 4, RestartAll = 5, DeposedLeader = 6, LongerLog = 7, LaggingFollower = 8, Figure8 = 9, PausedLeader = 10, UnheardLeader = 11, LateAnswers = 12, SlowClock = 13, LostReplies = 14, SlowDisks = 15, FailedSync = 16, TornLog = 17, DamagedLog = 18, LostVote = 19, OverlappingChanges = 20, RivalChanges = 21, SecondVote = 22, RivalCandidates = 23, ShiftingMajority = 24, KillStorm = 25, SlowVoter = 26, LateMessages = 27, CutSnapshot = 28, CrashAfterSnapshot = 29, SlowLeaderDisk = 30, CrashInService = 31, CrashInCatchUp = 32, CrashInElection = 33, CrashTogether = 34, LostFiles = 35, FailedTransfer = 36, UnheardTransfer = 37, QuickTransfers = 38, ForcedSnapshot = 39, ReplacedNode = 40, ForgottenChange = 41, UnheardPromotion = 42, CrashInSnapshot = 43, FailpointInService = 44, FailpointInCatchUp = 45, FailpointInElection = 46);
fn _547(it: &faults::scenario::Scenario) { use faults::scenario::Scenario as It; let (It::SingleFaults | It::Failover | It::FailoverOnBadLinks | It::SplitVote | It::RestartInElection | It::RestartAll | It::DeposedLeader | It::LongerLog | It::LaggingFollower | It::Figure8 | It::PausedLeader | It::UnheardLeader | It::LateAnswers | It::SlowClock | It::LostReplies | It::SlowDisks | It::FailedSync | It::TornLog | It::DamagedLog | It::LostVote | It::OverlappingChanges | It::RivalChanges | It::SecondVote | It::RivalCandidates | It::ShiftingMajority | It::KillStorm | It::SlowVoter | It::LateMessages | It::CutSnapshot | It::CrashAfterSnapshot | It::SlowLeaderDisk | It::CrashInService | It::CrashInCatchUp | It::CrashInElection | It::CrashTogether | It::LostFiles | It::FailedTransfer | It::UnheardTransfer | It::QuickTransfers | It::ForcedSnapshot | It::ReplacedNode | It::ForgottenChange | It::UnheardPromotion | It::CrashInSnapshot | It::FailpointInService | It::FailpointInCatchUp | It::FailpointInElection | _) = it; }
fn _548(it: &faults::scenario::Scene) { match it { faults::scenario::Scene { scenario, first_fault, .. } => typed!(scenario: faults::scenario::Scenario, first_fault: u64) } }
fn _549<'a>(it: &faults::scenario::Staging<'a>) { match it { faults::scenario::Staging { scenarios, timing, every_kind, judges_liveness, events, points, failpoints, commands, .. } => typed!(scenarios: &'a BTreeSet<faults::scenario::Scenario>, timing: faults::Timing, every_kind: bool, judges_liveness: bool, events: &'a [faults::schedule::Event], points: &'a [faults::kinds::Point], failpoints: &'a [String], commands: &'a [faults::scenario::Offer]) } }
numbered!(faults::scenario::State: FaultTookEffect = 0, LeaderChanged = 1, OldLeaderReturned = 2, ElectionFailed = 3, VoterRestarted = 4, AllRestarted = 5, WritesStranded = 6, LaggardNeeded = 7, OldLeaderAsked = 8, RepliesLost = 9, SnapshotInstalled = 10, SnapshotInterrupted = 11, UnsyncedLost = 12, SyncFailed = 13, WriteTorn = 14, FileDamaged = 15, CrashedAtOperation = 16, MembersChanged = 17, NodeReplaced = 18, TransferAsked = 19, CommandRan = 20, FailpointFired = 21);
fn _551(it: &faults::scenario::State) { use faults::scenario::State as It; let (It::FaultTookEffect | It::LeaderChanged | It::OldLeaderReturned | It::ElectionFailed | It::VoterRestarted | It::AllRestarted | It::WritesStranded | It::LaggardNeeded | It::OldLeaderAsked | It::RepliesLost | It::SnapshotInstalled | It::SnapshotInterrupted | It::UnsyncedLost | It::SyncFailed | It::WriteTorn | It::FileDamaged | It::CrashedAtOperation | It::MembersChanged | It::NodeReplaced | It::TransferAsked | It::CommandRan | It::FailpointFired | _) = it; }
use faults::schedule as _;
fn _553(it: &faults::schedule::Condition) { use faults::schedule::Condition as It; match it { It::Leaders { 0: _0, .. } => typed!(_0: u64), It::Leads { 0: _0, .. } => typed!(_0: faults::Name), It::Leading { 0: _0, .. } => typed!(_0: u64), It::Writes { 0: _0, .. } => typed!(_0: u64), It::Reads { 0: _0, .. } => typed!(_0: u64), It::Operations { 0: _0, .. } => typed!(_0: u64), It::Injected { 0: _0, .. } => typed!(_0: u64), It::Healed { 0: _0, .. } => typed!(_0: u64), It::Began { 0: _0, .. } => typed!(_0: u64), It::Ended { 0: _0, .. } => typed!(_0: u64), It::AllFollow => {}, It::Time { 0: _0, .. } => typed!(_0: u64), It::Within { 0: _0, 1: _1, .. } => typed!(_0: Box<faults::schedule::Condition>, _1: u64), It::Logs { 0: _0, 1: _1, .. } => typed!(_0: faults::schedule::Event, _1: Option<faults::Name>), It::LogsLine { 0: _0, 1: _1, .. } => typed!(_0: String, _1: Option<faults::Name>), It::Does { 0: _0, 1: _1, .. } => typed!(_0: faults::target::FileAccess, _1: Option<faults::Name>), It::Fired { 0: _0, .. } => typed!(_0: u64), It::Reaches { 0: _0, 1: _1, .. } => typed!(_0: String, _1: Option<faults::Name>), _ => {} } }
fn _554(it: &faults::schedule::Condition) { use faults::schedule::Condition as It; let (It::Leaders(_) | It::Leads(_) | It::Leading(_) | It::Writes(_) | It::Reads(_) | It::Operations(_) | It::Injected(_) | It::Healed(_) | It::Began(_) | It::Ended(_) | It::AllFollow | It::Time(_) | It::Within(_, _) | It::Logs(_, _) | It::LogsLine(_, _) | It::Does(_, _) | It::Fired(_) | It::Reaches(_, _) | _) = it; }
fn _555<'a>(it: &faults::schedule::Draw<'a>) { match it { faults::schedule::Draw { seed, kinds, nodes, groups, duration_ms, rhythm, .. } => typed!(seed: u64, kinds: &'a BTreeMap<faults::kinds::Kind, u32>, nodes: &'a [faults::Name], groups: &'a [faults::aim::Group], duration_ms: u64, rhythm: faults::Rhythm) } }
fn _556(it: &faults::schedule::DrawError) { use faults::schedule::DrawError as It; match it { It::Impossible { kind, nodes, .. } => typed!(kind: faults::kinds::Kind, nodes: usize), It::TooMany { duration_ms, .. } => typed!(duration_ms: u64), _ => {} } }
fn _557(it: &faults::schedule::DrawError) { use faults::schedule::DrawError as It; let (It::Impossible { kind: _, nodes: _ } | It::TooMany { duration_ms: _ } | _) = it; }
numbered!(faults::schedule::Event: Candidate = 0, Leader = 1, Follower = 2, Vote = 3, SnapshotTaken = 4, SnapshotBegun = 5, SnapshotInstalled = 6);
fn _559(it: &faults::schedule::Event) { use faults::schedule::Event as It; let (It::Candidate | It::Leader | It::Follower | It::Vote | It::SnapshotTaken | It::SnapshotBegun | It::SnapshotInstalled | _) = it; }
fn _560(it: &faults::schedule::Next) { use faults::schedule::Next as It; match it { It::Inject { 0: _0, .. } => typed!(_0: usize), It::Heal { 0: _0, .. } => typed!(_0: usize), It::Beat { 0: _0, .. } => typed!(_0: usize), It::Checkpoint => {}, It::At { 0: _0, .. } => typed!(_0: u64), It::Look => {}, It::Over => {}, _ => {} } }
fn _561(it: &faults::schedule::Next) { use faults::schedule::Next as It; let (It::Inject(_) | It::Heal(_) | It::Beat(_) | It::Checkpoint | It::At(_) | It::Look | It::Over | _) = it; }
fn _562(it: &faults::schedule::Observed) { match it { faults::schedule::Observed { leaders, leader, leading, ok_writes, ok_reads, injected, healed, fired, nodes, groups, .. } => typed!(leaders: u64, leader: Option<faults::Name>, leading: u64, ok_writes: u64, ok_reads: u64, injected: BTreeSet<u64>, healed: BTreeSet<u64>, fired: BTreeSet<u64>, nodes: Vec<faults::Name>, groups: BTreeMap<faults::Name, faults::schedule::Observed>) } }
fn _563(it: &faults::schedule::Planned) { match it { faults::schedule::Planned { id, at_ms, after, delay_ms, for_ms, until, action, order, reach, .. } => typed!(id: u64, at_ms: u64, after: Vec<faults::schedule::Condition>, delay_ms: u64, for_ms: u64, until: Vec<faults::schedule::Condition>, action: faults::kinds::Action, order: Vec<faults::Name>, reach: faults::aim::Reach) } }
fn _564(it: &faults::schedule::Schedule) { match it { faults::schedule::Schedule { faults, .. } => typed!(faults: Vec<faults::schedule::Planned>) } }
fn _565(it: &faults::schedule::Sign) { use faults::schedule::Sign as It; match it { It::Event { 0: _0, .. } => typed!(_0: faults::schedule::Event), It::Pattern { 0: _0, .. } => typed!(_0: String), It::Reached { 0: _0, .. } => typed!(_0: String), It::File { 0: _0, .. } => typed!(_0: faults::target::FileAccess), _ => {} } }
fn _566(it: &faults::schedule::Sign) { use faults::schedule::Sign as It; let (It::Event(_) | It::Pattern(_) | It::Reached(_) | It::File(_) | _) = it; }
use faults::target as _;
fn _568(it: &faults::target::Arming) { match it { faults::target::Arming { point, nth, sleep_ms, .. } => typed!(point: String, nth: u64, sleep_ms: Option<u64>) } }
fn _569(it: faults::target::Census) -> BTreeMap<faults::target::FileAccess, u64> { it }
fn _570(_: &dyn faults::target::Failpoints) {  }
fn _571<Me: faults::target::Failpoints>() -> for<'s> fn(&'s Me) -> &'s [String] { <Me as faults::target::Failpoints>::points }
fn _572<Me: faults::target::Failpoints>() -> fn(&Me, &str) -> Option<(&'static str, String)> { <Me as faults::target::Failpoints>::variable }
fn _573<Me: faults::target::Failpoints>() -> fn(&Me, &str, u64, &faults::target::Arming) -> Result<(), faults::TargetError> { <Me as faults::target::Failpoints>::arm }
fn _574<Me: faults::target::Failpoints>() -> fn(&Me, &str, u64) -> bool { <Me as faults::target::Failpoints>::has_fired }
fn _575<Me: faults::target::Failpoints>() -> fn(&Me, &str, u64, bool) -> bool { <Me as faults::target::Failpoints>::disarm }
fn _576<Me: faults::target::Failpoints>() -> fn(&Me, &str, u64) -> Option<faults::evidence::FailpointHit> { <Me as faults::target::Failpoints>::take_hit }
fn _577() { struct Mine<Me>(Me); impl<Me> faults::target::Failpoints for Mine<Me> { fn points<'s>(self: &'s Self) -> &'s [String] { panic!() } fn variable(self: &Self, _: &str) -> Option<(&'static str, String)> { panic!() } fn arm(self: &Self, _: &str, _: u64, _: &faults::target::Arming) -> Result<(), faults::TargetError> { panic!() } fn has_fired(self: &Self, _: &str, _: u64) -> bool { panic!() } fn disarm(self: &Self, _: &str, _: u64, _: bool) -> bool { panic!() } fn take_hit(self: &Self, _: &str, _: u64) -> Option<faults::evidence::FailpointHit> { panic!() } } }
fn _578(it: &faults::target::FileAccess) { match it { faults::target::FileAccess { operation, path, .. } => typed!(operation: faults::target::FileOperation, path: String) } }
numbered!(faults::target::FileOperation: Read = 0, Write = 1, Fsync = 2, Rename = 3, Create = 4, Truncate = 5, Unlink = 6, Mkdir = 7, Rmdir = 8);
fn _580(it: &faults::target::FileOperation) { use faults::target::FileOperation as It; let (It::Read | It::Write | It::Fsync | It::Rename | It::Create | It::Truncate | It::Unlink | It::Mkdir | It::Rmdir | _) = it; }
fn _581(it: &faults::target::Harm) { use faults::target::Harm as It; match it { It::Truncate { path, file_ppm, last_bytes, offset_ppm, .. } => typed!(path: String, file_ppm: u64, last_bytes: u64, offset_ppm: u64), It::Delete { path, file_ppm, .. } => typed!(path: String, file_ppm: u64), It::Copy { fault, .. } => typed!(fault: u64), It::Restore { fault, .. } => typed!(fault: u64), _ => {} } }
fn _582(it: &faults::target::Harm) { use faults::target::Harm as It; let (It::Truncate { path: _, file_ppm: _, last_bytes: _, offset_ppm: _ } | It::Delete { path: _, file_ppm: _ } | It::Copy { fault: _ } | It::Restore { fault: _ } | _) = it; }
fn _583(_: &dyn faults::target::Names) {  }
fn _584<Me: faults::target::Names>() -> fn(&Me, &str, u64) -> Result<(), faults::TargetError> { <Me as faults::target::Names>::fail_lookups }
fn _585<Me: faults::target::Names>() -> fn(&Me, &str, u64) -> Result<u64, faults::TargetError> { <Me as faults::target::Names>::restore_lookups }
fn _586<Me: faults::target::Names>() -> fn(&Me) -> Result<(), faults::Unavailable> { <Me as faults::target::Names>::can_move }
fn _587<Me: faults::target::Names>() -> fn(&Me, &str) -> Result<(std::net::Ipv4Addr, std::net::Ipv4Addr), faults::TargetError> { <Me as faults::target::Names>::move_node }
fn _588() { struct Mine<Me>(Me); impl<Me> faults::target::Names for Mine<Me> { fn fail_lookups(self: &Self, _: &str, _: u64) -> Result<(), faults::TargetError> { panic!() } fn restore_lookups(self: &Self, _: &str, _: u64) -> Result<u64, faults::TargetError> { panic!() } fn can_move(self: &Self) -> Result<(), faults::Unavailable> { panic!() } fn move_node(self: &Self, _: &str) -> Result<(std::net::Ipv4Addr, std::net::Ipv4Addr), faults::TargetError> { panic!() } } }
numbered!(faults::target::ProgramAction: Kill = 0, Start = 1, Pause = 2, Resume = 3);
fn _590(it: &faults::target::ProgramAction) { use faults::target::ProgramAction as It; let (It::Kill | It::Start | It::Pause | It::Resume) = it; }
numbered!(faults::target::Purpose: Transfer = 0, Snapshot = 1, Compact = 2);
fn _592(it: &faults::target::Purpose) { use faults::target::Purpose as It; let (It::Transfer | It::Snapshot | It::Compact | _) = it; }
fn _593(_: &dyn faults::target::Replacements) {  }
fn _594<Me: faults::target::Replacements>() -> fn(&Me, &str) -> Result<(), faults::TargetError> { <Me as faults::target::Replacements>::dismiss }
fn _595<Me: faults::target::Replacements>() -> fn(&Me, &str) -> Result<(), faults::TargetError> { <Me as faults::target::Replacements>::empty }
fn _596<Me: faults::target::Replacements>() -> fn(&Me, &str, u64) -> bool { <Me as faults::target::Replacements>::becomes_ready }
fn _597() { struct Mine<Me>(Me); impl<Me> faults::target::Replacements for Mine<Me> { fn dismiss(self: &Self, _: &str) -> Result<(), faults::TargetError> { panic!() } fn empty(self: &Self, _: &str) -> Result<(), faults::TargetError> { panic!() } fn becomes_ready(self: &Self, _: &str, _: u64) -> bool { panic!() } } }
fn _598(_: &dyn faults::target::Threads) {  }
fn _599<Me: faults::target::Threads>() -> fn(&Me, &str, u64, u64) -> Result<(), faults::TargetError> { <Me as faults::target::Threads>::hold }
fn _600<Me: faults::target::Threads>() -> fn(&Me, &str, u64) -> Result<histories::Value, faults::TargetError> { <Me as faults::target::Threads>::release }
fn _601() { struct Mine<Me>(Me); impl<Me> faults::target::Threads for Mine<Me> { fn hold(self: &Self, _: &str, _: u64, _: u64) -> Result<(), faults::TargetError> { panic!() } fn release(self: &Self, _: &str, _: u64) -> Result<histories::Value, faults::TargetError> { panic!() } } }
fn _602(it: &faults::target::Trap) { match it { faults::target::Trap { access, nth, later, after, stall_ms, crash, .. } => typed!(access: faults::target::FileAccess, nth: u64, later: u64, after: bool, stall_ms: u64, crash: faults::Crash) } }
const _: fn() -> faults::Unavailable = faults::target::no_failpoints;
const _: fn() -> faults::Unavailable = faults::target::no_names;
const _: fn() -> faults::Unavailable = faults::target::no_replacements;
const _: fn() -> faults::Unavailable = faults::target::no_threads;
const _: &[faults::kinds::FailpointAction] = <faults::kinds::FailpointAction>::ALL;
const _: &[faults::kinds::Kind] = <faults::kinds::Kind>::ALL;
const _: &[faults::scenario::Load] = <faults::scenario::Load>::ALL;
const _: &[faults::scenario::Scenario] = <faults::scenario::Scenario>::ALL;
const _: &[faults::scenario::State] = <faults::scenario::State>::ALL;
const _: &[faults::schedule::Event] = <faults::schedule::Event>::ALL;
const _: &[faults::target::FileOperation] = <faults::target::FileOperation>::ALL;
const _: &[faults::target::Purpose] = <faults::target::Purpose>::ALL;
const _: fn(&[faults::Name]) -> [faults::aim::Group; 1] = <faults::aim::Group>::only;
const _: fn(&faults::evidence::Parameters, &str, &[faults::Name]) -> String = <faults::evidence::Parameters>::describe;
const _: fn(&faults::injector::Injector, u64, &dyn faults::Target) -> bool = <faults::injector::Injector>::has_fired;
const _: fn(&faults::kinds::Action) -> faults::kinds::Kind = <faults::kinds::Action>::kind;
const _: fn(&faults::kinds::CrashPoint) -> faults::kinds::Point = <faults::kinds::CrashPoint>::point;
const _: fn(&faults::schedule::Agenda) -> bool = <faults::schedule::Agenda>::awaits_log;
const _: fn(&faults::schedule::Agenda) -> bool = <faults::schedule::Agenda>::is_waiting;
const _: fn(&faults::schedule::Agenda, &faults::schedule::Planned) -> faults::schedule::Planned = <faults::schedule::Agenda>::resolve_aliases;
const _: fn(&faults::schedule::Condition) -> Option<faults::schedule::Sign> = <faults::schedule::Condition>::sign;
const _: fn(&faults::schedule::Condition) -> Option<u64> = <faults::schedule::Condition>::fault;
const _: fn(&faults::schedule::Condition) -> Option<u64> = <faults::schedule::Condition>::fired;
const _: fn(&faults::schedule::Draw<'_>) -> Result<faults::schedule::Schedule, faults::schedule::DrawError> = <faults::schedule::Schedule>::draw;
const _: fn(&faults::schedule::Draw<'_>, &[faults::kinds::Kind]) -> Result<faults::schedule::Schedule, faults::schedule::DrawError> = <faults::schedule::Schedule>::draw_with_failover;
const _: fn(&faults::schedule::Draw<'_>, &faults::scenario::Staging<'_>) -> Result<(faults::schedule::Schedule, Vec<faults::scenario::Scene>), faults::schedule::DrawError> = <faults::schedule::Schedule>::draw_scenarios;
const _: fn(&faults::schedule::Schedule) -> BTreeSet<faults::target::FileAccess> = <faults::schedule::Schedule>::awaited_operations;
const _: fn(&faults::schedule::Schedule, &[faults::Name], u64) -> Result<(), faults::ScheduleError> = <faults::schedule::Schedule>::validate;
const _: fn(&faults::schedule::Schedule, &[faults::aim::Group], u64) -> Result<(), faults::ScheduleError> = <faults::schedule::Schedule>::validate_in;
const _: fn(&faults::schedule::Schedule, &[faults::kinds::Kind]) -> faults::schedule::Agenda = <faults::schedule::Agenda>::new;
const _: fn(&faults::schedule::Sightings) -> u64 = <faults::schedule::Sightings>::count;
const _: fn(&histories::Value) -> faults::evidence::Parameters = <faults::evidence::Parameters>::of;
const _: fn(&mut faults::injector::Injector, &dyn faults::Target) -> Vec<histories::Fault> = <faults::injector::Injector>::heal_all;
const _: fn(&mut faults::injector::Injector, &dyn faults::Target) = <faults::injector::Injector>::readmit;
const _: fn(&mut faults::injector::Injector, &faults::schedule::Planned, Option<&str>) -> histories::Fault = <faults::injector::Injector>::begin;
const _: fn(&mut faults::injector::Injector, u64, &dyn faults::Target) -> Option<histories::Fault> = <faults::injector::Injector>::beat;
const _: fn(&mut faults::injector::Injector, u64, &dyn faults::Target) -> Option<histories::Fault> = <faults::injector::Injector>::heal;
const _: fn(&mut faults::injector::Injector, u64, &dyn faults::Target) -> Option<histories::Fault> = <faults::injector::Injector>::inject;
const _: fn(&mut faults::injector::Ledger, u64) -> Result<(), faults::LedgerError> = <faults::injector::Ledger>::done;
const _: fn(&mut faults::injector::Ledger, u64, faults::kinds::Undo) -> Result<(), faults::LedgerError> = <faults::injector::Ledger>::note;
const _: fn(&mut faults::schedule::Agenda, bool) = <faults::schedule::Agenda>::set_all_follow;
const _: fn(&mut faults::schedule::Agenda, u64) -> bool = <faults::schedule::Agenda>::end_all;
const _: fn(&mut faults::schedule::Agenda, u64) = <faults::schedule::Agenda>::check_before;
const _: fn(&mut faults::schedule::Agenda, u64, &faults::schedule::Observed) -> faults::schedule::Next = <faults::schedule::Agenda>::next;
const _: fn(&mut faults::schedule::Schedule, &faults::schedule::Draw<'_>, u64) -> Result<(), faults::schedule::DrawError> = <faults::schedule::Schedule>::add_upgrades;
const _: fn(&mut faults::schedule::Schedule, u64, &[faults::Name]) = <faults::schedule::Schedule>::complete;
const _: fn(&mut faults::schedule::Schedule, u64, &[faults::aim::Group]) = <faults::schedule::Schedule>::complete_in;
const _: fn(&mut faults::schedule::Sightings, faults::schedule::Sign, faults::Name) = <faults::schedule::Sightings>::add;
const _: fn(&str) -> bool = <faults::kinds::Failpoint>::is_name;
const _: fn(&str, &histories::Value) -> Option<faults::evidence::DiskHits> = <faults::evidence::DiskHits>::on;
const _: fn(&str, &histories::Value) -> Option<faults::evidence::FailpointHit> = <faults::evidence::FailpointHit>::on;
const _: fn(&str, Option<faults::target::Purpose>) -> faults::scenario::Offer = <faults::scenario::Offer>::new;
const _: fn(Vec<faults::schedule::Planned>) -> faults::schedule::Schedule = <faults::schedule::Schedule>::new;
const _: fn(faults::CrashKind, faults::Moment, faults::target::FileAccess) -> faults::kinds::Point = <faults::kinds::Point>::new;
const _: fn(faults::Profile) -> BTreeMap<faults::kinds::Kind, u32> = <faults::kinds::Kind>::of_profile;
const _: fn(faults::injector::Injector, Vec<faults::aim::Group>) -> faults::injector::Injector = <faults::injector::Injector>::among;
const _: fn(faults::injector::Ledger) -> faults::injector::Injector = <faults::injector::Injector>::new;
const _: fn(faults::kinds::FailpointAction) -> &'static str = <faults::kinds::FailpointAction>::name;
const _: fn(faults::kinds::Kind) -> &'static str = <faults::kinds::Kind>::name;
const _: fn(faults::kinds::Kind) -> bool = <faults::kinds::Kind>::cuts_power;
const _: fn(faults::kinds::Kind) -> bool = <faults::kinds::Kind>::damage_lasts;
const _: fn(faults::kinds::Kind) -> bool = <faults::kinds::Kind>::damages_files;
const _: fn(faults::kinds::Kind) -> bool = <faults::kinds::Kind>::empties_nodes;
const _: fn(faults::kinds::Kind) -> bool = <faults::kinds::Kind>::ends_nodes;
const _: fn(faults::kinds::Kind) -> bool = <faults::kinds::Kind>::fires;
const _: fn(faults::kinds::Kind) -> bool = <faults::kinds::Kind>::is_sound_on_disks;
const _: fn(faults::kinds::Kind) -> bool = <faults::kinds::Kind>::loses_synced_data;
const _: fn(faults::kinds::Kind) -> bool = <faults::kinds::Kind>::may_end_nodes;
const _: fn(faults::kinds::Kind) -> bool = <faults::kinds::Kind>::may_excuse_exits;
const _: fn(faults::kinds::Kind) -> bool = <faults::kinds::Kind>::needs_commands;
const _: fn(faults::kinds::Kind) -> bool = <faults::kinds::Kind>::needs_disk;
const _: fn(faults::kinds::Kind) -> bool = <faults::kinds::Kind>::needs_failpoints;
const _: fn(faults::kinds::Kind) -> bool = <faults::kinds::Kind>::needs_membership;
const _: fn(faults::kinds::Kind) -> bool = <faults::kinds::Kind>::needs_only_messages;
const _: fn(faults::kinds::Kind) -> bool = <faults::kinds::Kind>::needs_threads;
const _: fn(faults::kinds::Kind) -> bool = <faults::kinds::Kind>::needs_versions;
const _: fn(faults::kinds::Kind) -> bool = <faults::kinds::Kind>::silences_nodes;
const _: fn(faults::kinds::Kind) -> faults::kinds::Family = <faults::kinds::Kind>::family;
const _: fn(faults::kinds::Kind) -> faults::kinds::Processes = <faults::kinds::Kind>::processes;
const _: fn(faults::kinds::Kind, &dyn faults::Target) -> Result<(), faults::Unavailable> = <faults::kinds::Kind>::available;
const _: fn(faults::scenario::Load) -> &'static str = <faults::scenario::Load>::name;
const _: fn(faults::scenario::Scenario) -> &'static str = <faults::scenario::Scenario>::name;
const _: fn(faults::scenario::Scenario) -> String = <faults::scenario::Scenario>::needs;
const _: fn(faults::scenario::Scenario) -> bool = <faults::scenario::Scenario>::is_last;
const _: fn(faults::scenario::Scenario) -> faults::scenario::Load = <faults::scenario::Scenario>::load;
const _: fn(faults::scenario::Scenario) -> faults::scenario::State = <faults::scenario::Scenario>::aim;
const _: fn(faults::scenario::Scenario) -> u64 = <faults::scenario::Scenario>::weight;
const _: fn(faults::scenario::Scenario, &BTreeMap<faults::kinds::Kind, u32>, usize) -> bool = <faults::scenario::Scenario>::fits;
const _: fn(faults::scenario::Scenario, &[faults::scenario::Offer]) -> bool = <faults::scenario::Scenario>::finds_command;
const _: fn(faults::scenario::Scenario, faults::kinds::Kind) -> bool = <faults::scenario::Scenario>::uses;
const _: fn(faults::scenario::State) -> &'static str = <faults::scenario::State>::name;
const _: fn(faults::schedule::Event) -> &'static str = <faults::schedule::Event>::name;
const _: fn(faults::target::Arming, bool, Option<u64>) -> faults::evidence::FailpointHit = <faults::evidence::FailpointHit>::new;
const _: fn(faults::target::FileAccess, u64, bool, faults::Crash) -> faults::target::Trap = <faults::target::Trap>::new;
const _: fn(faults::target::FileOperation) -> &'static str = <faults::target::FileOperation>::name;
const _: fn(faults::target::Job) -> Result<histories::Value, faults::TargetError> = <faults::target::Job>::finish;
const _: fn(faults::target::Purpose) -> &'static str = <faults::target::Purpose>::name;
const _: fn(u64, u64, u64, faults::kinds::Action, Vec<faults::Name>) -> faults::schedule::Planned = <faults::schedule::Planned>::new;
const _: for<'s> fn(&'s faults::injector::Injector) -> &'s faults::injector::Ledger = <faults::injector::Injector>::ledger;
const _: for<'s> fn(&'s faults::injector::Ledger) -> &'s [(u64, faults::kinds::Undo)] = <faults::injector::Ledger>::open;
const _: for<'s> fn(&'s faults::schedule::Condition) -> Option<&'s faults::Name> = <faults::schedule::Condition>::node;
const _: for<'s> fn(&'s faults::schedule::Observed, &faults::schedule::Planned) -> &'s faults::schedule::Observed = <faults::schedule::Observed>::for_fault;
const _: for<'s> fn(&'s mut faults::schedule::Agenda) -> &'s mut faults::schedule::Sightings = <faults::schedule::Agenda>::sightings;
fn _706(a0: &faults::schedule::Agenda) -> impl Iterator<Item = (usize, usize)> { <faults::schedule::Agenda>::never_begun(a0) }
fn _707(a0: &histories::FaultSpan) -> impl Iterator<Item = (&str, faults::evidence::Losses)> { <faults::evidence::Losses>::of(a0) }
fn _708(a0: impl Into<faults::target::FileOperation>, a1: impl Into<String>) -> faults::target::FileAccess { <faults::target::FileAccess>::new(a0, a1) }
fn _709(a0: impl std::io::Write + Send + 'static) -> faults::injector::Ledger { <faults::injector::Ledger>::new(a0) }
fn _710(a0: std::sync::mpsc::Receiver<Result<histories::Value, faults::TargetError>>, a1: impl std::any::Any + Send) -> faults::target::Job { <faults::target::Job>::new(a0, a1) }
fn _711(it: &'static str) -> impl From<faults::Checksums> + From<faults::Clock> + From<faults::CrashKind> + From<faults::Direction> + From<faults::DiskOperation> + From<faults::Distribution> + From<faults::Kind> + From<faults::Moment> + From<faults::Peers> + From<faults::Profile> + From<faults::Role> + From<faults::Scenario> + From<faults::Shape> + From<faults::kinds::FailpointAction> + From<faults::kinds::Kind> + From<faults::scenario::Load> + From<faults::scenario::Scenario> + From<faults::scenario::State> + From<faults::schedule::Event> + From<faults::target::FileOperation> + From<faults::target::Purpose> { it }
fn _712(it: Box<faults::Condition>) -> impl basics::Released<Successor = Box<faults::schedule::Condition>, Error = basics::TooNew> { it }
fn _713(it: String) -> impl From<faults::Checksums> + From<faults::Clock> + From<faults::Condition> + From<faults::CrashKind> + From<faults::Direction> + From<faults::DiskOperation> + From<faults::Distribution> + From<faults::Kind> + From<faults::Moment> + From<faults::Peers> + From<faults::Profile> + From<faults::Role> + From<faults::Scenario> + From<faults::Shape> + From<faults::evidence::NameChange> + From<faults::kinds::FailpointAction> + From<faults::kinds::Kind> + From<faults::kinds::Point> + From<faults::scenario::Load> + From<faults::scenario::Scenario> + From<faults::scenario::State> + From<faults::schedule::Condition> + From<faults::schedule::Event> + From<faults::target::FileAccess> + From<faults::target::FileOperation> + From<faults::target::Purpose> { it }
fn _714(it: basics::Error) -> impl From<faults::LedgerError> + From<faults::ScheduleError> + From<faults::TargetError> + From<faults::Unavailable> + From<faults::UnknownName> + From<faults::schedule::DrawError> { it }
fn _715(it: faults::Action) -> impl Clone + Debug + Eq + PartialEq + RefUnwindSafe + Send + Sync + TryFrom<faults::kinds::Action, Error = basics::TooNew> + Unpin + UnwindSafe + basics::Released<Successor = faults::kinds::Action, Error = basics::TooNew> + serde::Serialize { it }
fn _716(it: faults::Checksums) -> impl Clone + Copy + Debug + Display + Eq + Ord + PartialEq + PartialOrd + RefUnwindSafe + Send + Sync + TryFrom<String, Error = faults::UnknownName> + Unpin + UnwindSafe + serde::Serialize + std::hash::Hash + std::str::FromStr<Err = faults::UnknownName> + strum::VariantArray { it }
fn _717(it: faults::Clock) -> impl Clone + Copy + Debug + Default + Display + Eq + Ord + PartialEq + PartialOrd + RefUnwindSafe + Send + Sync + TryFrom<String, Error = faults::UnknownName> + Unpin + UnwindSafe + serde::Serialize + std::hash::Hash + std::str::FromStr<Err = faults::UnknownName> + strum::VariantArray { it }
fn _718(it: faults::Command) -> impl Clone + Debug + Default + Eq + From<faults::kinds::Command> + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + basics::Released<Successor = faults::kinds::Command, Error = std::convert::Infallible> + serde::Serialize { it }
fn _719(it: faults::Condition) -> impl Clone + Debug + Display + Eq + PartialEq + RefUnwindSafe + Send + Sync + TryFrom<String, Error = faults::schedule::UnknownCondition> + TryFrom<faults::schedule::Condition, Error = basics::TooNew> + Unpin + UnwindSafe + basics::Released<Successor = faults::schedule::Condition, Error = basics::TooNew> + serde::Serialize + std::hash::Hash + std::str::FromStr<Err = faults::schedule::UnknownCondition> { it }
fn _720(it: faults::CrashKind) -> impl Clone + Copy + Debug + Display + Eq + Ord + PartialEq + PartialOrd + RefUnwindSafe + Send + Sync + TryFrom<String, Error = faults::UnknownName> + Unpin + UnwindSafe + serde::Serialize + std::hash::Hash + std::str::FromStr<Err = faults::UnknownName> + strum::VariantArray { it }
fn _721(it: faults::CrashPoint) -> impl Clone + Debug + Default + Eq + PartialEq + RefUnwindSafe + Send + Sync + TryFrom<faults::kinds::CrashPoint, Error = basics::TooNew> + Unpin + UnwindSafe + basics::Released<Successor = faults::kinds::CrashPoint, Error = basics::TooNew> + serde::Serialize + std::hash::Hash { it }
fn _722(it: faults::Direction) -> impl Clone + Copy + Debug + Default + Display + Eq + Ord + PartialEq + PartialOrd + RefUnwindSafe + Send + Sync + TryFrom<String, Error = faults::UnknownName> + Unpin + UnwindSafe + serde::Serialize + std::hash::Hash + std::str::FromStr<Err = faults::UnknownName> + strum::VariantArray { it }
fn _723(it: faults::DiskOperation) -> impl Clone + Copy + Debug + Display + Eq + Ord + PartialEq + PartialOrd + RefUnwindSafe + Send + Sync + TryFrom<String, Error = faults::UnknownName> + TryFrom<faults::target::FileOperation, Error = basics::TooNew> + Unpin + UnwindSafe + basics::Released<Successor = faults::target::FileOperation, Error = basics::TooNew> + serde::Serialize + std::hash::Hash + std::str::FromStr<Err = faults::UnknownName> + strum::VariantArray { it }
fn _724(it: faults::Distribution) -> impl Clone + Copy + Debug + Display + Eq + Ord + PartialEq + PartialOrd + RefUnwindSafe + Send + Sync + TryFrom<String, Error = faults::UnknownName> + Unpin + UnwindSafe + serde::Serialize + std::hash::Hash + std::str::FromStr<Err = faults::UnknownName> + strum::VariantArray { it }
fn _725(it: faults::Kind) -> impl Clone + Copy + Debug + Display + Eq + Ord + PartialEq + PartialOrd + RefUnwindSafe + Send + Sync + TryFrom<String, Error = faults::UnknownName> + TryFrom<faults::kinds::Kind, Error = basics::TooNew> + Unpin + UnwindSafe + basics::Released<Successor = faults::kinds::Kind, Error = basics::TooNew> + serde::Serialize + std::hash::Hash + std::str::FromStr<Err = faults::UnknownName> + strum::VariantArray { it }
fn _726(it: faults::Moment) -> impl Clone + Copy + Debug + Display + Eq + Ord + PartialEq + PartialOrd + RefUnwindSafe + Send + Sync + TryFrom<String, Error = faults::UnknownName> + Unpin + UnwindSafe + serde::Serialize + std::hash::Hash + std::str::FromStr<Err = faults::UnknownName> + strum::VariantArray { it }
fn _727(it: faults::Observed) -> impl Clone + Debug + Default + Eq + From<faults::schedule::Observed> + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + basics::Released<Successor = faults::schedule::Observed, Error = std::convert::Infallible> { it }
fn _728(it: faults::Peers) -> impl Clone + Copy + Debug + Default + Display + Eq + Ord + PartialEq + PartialOrd + RefUnwindSafe + Send + Sync + TryFrom<String, Error = faults::UnknownName> + Unpin + UnwindSafe + serde::Serialize + std::hash::Hash + std::str::FromStr<Err = faults::UnknownName> + strum::VariantArray { it }
fn _729(it: faults::Planned) -> impl Clone + Debug + Eq + PartialEq + RefUnwindSafe + Send + Sync + TryFrom<faults::schedule::Planned, Error = basics::TooNew> + Unpin + UnwindSafe + basics::Released<Successor = faults::schedule::Planned, Error = basics::TooNew> + serde::Serialize { it }
fn _730(it: faults::Profile) -> impl Clone + Copy + Debug + Default + Display + Eq + Ord + PartialEq + PartialOrd + RefUnwindSafe + Send + Sync + TryFrom<String, Error = faults::UnknownName> + Unpin + UnwindSafe + serde::Serialize + std::hash::Hash + std::str::FromStr<Err = faults::UnknownName> + strum::VariantArray { it }
fn _731(it: faults::Role) -> impl Clone + Copy + Debug + Default + Display + Eq + Ord + PartialEq + PartialOrd + RefUnwindSafe + Send + Sync + TryFrom<String, Error = faults::UnknownName> + Unpin + UnwindSafe + serde::Serialize + std::hash::Hash + std::str::FromStr<Err = faults::UnknownName> + strum::VariantArray { it }
fn _732(it: faults::Rule) -> impl Clone + Debug + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _733(it: faults::Scenario) -> impl Clone + Copy + Debug + Display + Eq + Ord + PartialEq + PartialOrd + RefUnwindSafe + Send + Sync + TryFrom<String, Error = faults::UnknownName> + TryFrom<faults::scenario::Scenario, Error = basics::TooNew> + Unpin + UnwindSafe + basics::Released<Successor = faults::scenario::Scenario, Error = basics::TooNew> + serde::Serialize + std::hash::Hash + std::str::FromStr<Err = faults::UnknownName> + strum::VariantArray { it }
fn _734(it: faults::Scene) -> impl Clone + Copy + Debug + Eq + PartialEq + RefUnwindSafe + Send + Sync + TryFrom<faults::scenario::Scene, Error = basics::TooNew> + Unpin + UnwindSafe + basics::Released<Successor = faults::scenario::Scene, Error = basics::TooNew> + serde::Serialize { it }
fn _735(it: faults::Schedule) -> impl Clone + Debug + Default + Eq + PartialEq + RefUnwindSafe + Send + Sync + TryFrom<faults::schedule::Schedule, Error = basics::TooNew> + Unpin + UnwindSafe + basics::Released<Successor = faults::schedule::Schedule, Error = basics::TooNew> + serde::Serialize { it }
fn _736(it: faults::Shape) -> impl Clone + Copy + Debug + Default + Display + Eq + Ord + PartialEq + PartialOrd + RefUnwindSafe + Send + Sync + TryFrom<String, Error = faults::UnknownName> + Unpin + UnwindSafe + serde::Serialize + std::hash::Hash + std::str::FromStr<Err = faults::UnknownName> + strum::VariantArray { it }
fn _737(it: faults::TargetError) -> impl Clone + Debug + Display + From<basics::Error> + From<faults::Unavailable> + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + std::error::Error { it }
fn _738(it: faults::Undo) -> impl Clone + Debug + Eq + PartialEq + RefUnwindSafe + Send + Sync + TryFrom<faults::kinds::Undo, Error = basics::TooNew> + Unpin + UnwindSafe + basics::Released<Successor = faults::kinds::Undo, Error = basics::TooNew> + serde::Serialize { it }
fn _739(it: faults::aim::Group) -> impl Clone + Debug + Default + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe { it }
fn _740(it: faults::aim::Reach) -> impl Clone + Debug + Default + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe { it }
fn _741(it: faults::evidence::DiskHits) -> impl Clone + Debug + Default + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe { it }
fn _742(it: faults::evidence::FailpointHit) -> impl Clone + Debug + Default + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _743(it: faults::evidence::Losses) -> impl Clone + Debug + Default + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _744(it: faults::evidence::NameChange) -> impl Clone + Debug + Display + Eq + PartialEq + RefUnwindSafe + Send + Sync + TryFrom<String, Error = basics::Error> + Unpin + UnwindSafe + serde::Serialize { it }
fn _745(it: faults::evidence::Parameters) -> impl Clone + Debug + Default + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe { it }
fn _746(it: faults::injector::Injector) -> impl Send + Unpin { it }
fn _747(it: faults::injector::Ledger) -> impl Send + Unpin { it }
fn _748(it: faults::kinds::Action) -> impl Clone + Debug + Eq + From<faults::Action> + PartialEq + serde::Serialize { it }
fn _749(it: faults::kinds::Command) -> impl Clone + Debug + Default + Eq + From<faults::Command> + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _750(it: faults::kinds::CrashPoint) -> impl Clone + Debug + Default + Eq + From<faults::CrashPoint> + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize + std::hash::Hash { it }
fn _751(it: faults::kinds::DeleteFile) -> impl Clone + Debug + Default + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize + std::hash::Hash { it }
fn _752(it: faults::kinds::DnsFailure) -> impl Clone + Copy + Debug + Default + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize + std::hash::Hash { it }
fn _753(it: faults::kinds::Failpoint) -> impl Clone + Debug + Default + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize + std::hash::Hash { it }
fn _754(it: faults::kinds::FailpointAction) -> impl Clone + Copy + Debug + Display + Eq + PartialEq + RefUnwindSafe + Send + Sync + TryFrom<String, Error = faults::UnknownName> + Unpin + UnwindSafe + serde::Serialize + std::hash::Hash + std::str::FromStr<Err = faults::UnknownName> + strum::VariantArray { it }
fn _755(it: faults::kinds::Family) -> impl Clone + Copy + Debug + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe { it }
fn _756(it: faults::kinds::Kind) -> impl Clone + Copy + Debug + Display + Eq + From<faults::Kind> + Ord + PartialEq + PartialOrd + RefUnwindSafe + Send + Sync + TryFrom<String, Error = faults::UnknownName> + Unpin + UnwindSafe + serde::Serialize + std::hash::Hash + std::str::FromStr<Err = faults::UnknownName> + strum::VariantArray { it }
fn _757(it: faults::kinds::NewAddress) -> impl Clone + Copy + Debug + Default + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize + std::hash::Hash { it }
fn _758(it: faults::kinds::PauseThread) -> impl Clone + Copy + Debug + Default + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize + std::hash::Hash { it }
fn _759(it: faults::kinds::Point) -> impl Clone + Debug + Display + Eq + Ord + PartialEq + PartialOrd + RefUnwindSafe + Send + Sync + TryFrom<String, Error = basics::Error> + Unpin + UnwindSafe + serde::Serialize + std::hash::Hash { it }
fn _760(it: faults::kinds::Processes) -> impl Clone + Copy + Debug + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe { it }
fn _761(it: faults::kinds::Replace) -> impl Clone + Copy + Debug + Default + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize + std::hash::Hash { it }
fn _762(it: faults::kinds::RestoreData) -> impl Clone + Copy + Debug + Default + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize + std::hash::Hash { it }
fn _763(it: faults::kinds::TruncateFile) -> impl Clone + Debug + Default + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize + std::hash::Hash { it }
fn _764(it: faults::kinds::Undo) -> impl Clone + Debug + Eq + From<faults::Undo> + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _765(it: faults::scenario::Load) -> impl Clone + Copy + Debug + Display + Eq + Ord + PartialEq + PartialOrd + RefUnwindSafe + Send + Sync + TryFrom<String, Error = faults::UnknownName> + Unpin + UnwindSafe + serde::Serialize + std::hash::Hash + std::str::FromStr<Err = faults::UnknownName> + strum::VariantArray { it }
fn _766(it: faults::scenario::Offer) -> impl Clone + Debug + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _767(it: faults::scenario::Scenario) -> impl Clone + Copy + Debug + Display + Eq + From<faults::Scenario> + Ord + PartialEq + PartialOrd + RefUnwindSafe + Send + Sync + TryFrom<String, Error = faults::UnknownName> + Unpin + UnwindSafe + serde::Serialize + std::hash::Hash + std::str::FromStr<Err = faults::UnknownName> + strum::VariantArray { it }
fn _768(it: faults::scenario::Scene) -> impl Clone + Copy + Debug + Eq + From<faults::Scene> + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _769(it: faults::scenario::State) -> impl Clone + Copy + Debug + Display + Eq + Ord + PartialEq + PartialOrd + RefUnwindSafe + Send + Sync + TryFrom<String, Error = faults::UnknownName> + Unpin + UnwindSafe + serde::Serialize + std::hash::Hash + std::str::FromStr<Err = faults::UnknownName> + strum::VariantArray { it }
fn _770(it: faults::schedule::Agenda) -> impl Debug + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe { it }
fn _771(it: faults::schedule::Condition) -> impl Clone + Debug + Display + Eq + From<faults::Condition> + PartialEq + RefUnwindSafe + Send + Sync + TryFrom<String, Error = faults::schedule::UnknownCondition> + Unpin + UnwindSafe + serde::Serialize + std::hash::Hash + std::str::FromStr<Err = faults::schedule::UnknownCondition> { it }
fn _772(it: faults::schedule::DrawError) -> impl Clone + Debug + Display + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + std::error::Error { it }
fn _773(it: faults::schedule::Event) -> impl Clone + Copy + Debug + Display + Eq + Ord + PartialEq + PartialOrd + RefUnwindSafe + Send + Sync + TryFrom<String, Error = faults::UnknownName> + Unpin + UnwindSafe + serde::Serialize + std::hash::Hash + std::str::FromStr<Err = faults::UnknownName> + strum::VariantArray { it }
fn _774(it: faults::schedule::Next) -> impl Clone + Copy + Debug + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe { it }
fn _775(it: faults::schedule::Observed) -> impl Clone + Debug + Default + Eq + From<faults::Observed> + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe { it }
fn _776(it: faults::schedule::Planned) -> impl Clone + Debug + Eq + From<faults::Planned> + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _777(it: faults::schedule::Schedule) -> impl Clone + Debug + Default + Eq + From<faults::Schedule> + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _778(it: faults::schedule::Sightings) -> impl Clone + Debug + Default + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe { it }
fn _779(it: faults::schedule::Sign) -> impl Clone + Debug + Eq + Ord + PartialEq + PartialOrd + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe { it }
fn _780(it: faults::schedule::UnknownCondition) -> impl Clone + Debug + Display + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + std::error::Error { it }
fn _781(it: faults::target::Arming) -> impl Clone + Debug + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe { it }
fn _782(it: faults::target::FileAccess) -> impl Clone + Debug + Display + Eq + Ord + PartialEq + PartialOrd + RefUnwindSafe + Send + Sync + TryFrom<String, Error = basics::Error> + Unpin + UnwindSafe + serde::Serialize + std::hash::Hash + std::str::FromStr<Err = basics::Error> { it }
fn _783(it: faults::target::FileOperation) -> impl Clone + Copy + Debug + Display + Eq + From<faults::DiskOperation> + Ord + PartialEq + PartialOrd + RefUnwindSafe + Send + Sync + TryFrom<String, Error = faults::UnknownName> + Unpin + UnwindSafe + serde::Serialize + std::hash::Hash + std::str::FromStr<Err = faults::UnknownName> + strum::VariantArray { it }
fn _784(it: faults::target::Harm) -> impl Clone + Debug + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _785(it: faults::target::Job) -> impl Debug + Send + Unpin { it }
fn _786(it: faults::target::ProgramAction) -> impl Clone + Copy + Debug + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _787(it: faults::target::Purpose) -> impl Clone + Copy + Debug + Display + Eq + PartialEq + RefUnwindSafe + Send + Sync + TryFrom<String, Error = faults::UnknownName> + Unpin + UnwindSafe + serde::Serialize + std::hash::Hash + std::str::FromStr<Err = faults::UnknownName> + strum::VariantArray { it }
fn _788(it: faults::target::Trap) -> impl Clone + Debug + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _789<'_derivative_strum>(it: &'static str) -> impl From<&'_derivative_strum faults::Checksums> + From<&'_derivative_strum faults::Clock> + From<&'_derivative_strum faults::CrashKind> + From<&'_derivative_strum faults::Direction> + From<&'_derivative_strum faults::DiskOperation> + From<&'_derivative_strum faults::Distribution> + From<&'_derivative_strum faults::Kind> + From<&'_derivative_strum faults::Moment> + From<&'_derivative_strum faults::Peers> + From<&'_derivative_strum faults::Profile> + From<&'_derivative_strum faults::Role> + From<&'_derivative_strum faults::Scenario> + From<&'_derivative_strum faults::Shape> + From<&'_derivative_strum faults::kinds::FailpointAction> + From<&'_derivative_strum faults::kinds::Kind> + From<&'_derivative_strum faults::scenario::Load> + From<&'_derivative_strum faults::scenario::Scenario> + From<&'_derivative_strum faults::scenario::State> + From<&'_derivative_strum faults::schedule::Event> + From<&'_derivative_strum faults::target::FileOperation> + From<&'_derivative_strum faults::target::Purpose> { it }
fn _790<'a>() -> fn(&'a BTreeSet<faults::scenario::Scenario>, faults::Timing, bool) -> faults::scenario::Staging<'a> { <faults::scenario::Staging<'a>>::new }
fn _791<'a>() -> fn(u64, &'a BTreeMap<faults::kinds::Kind, u32>, &'a [faults::Name], u64, faults::Rhythm) -> faults::schedule::Draw<'a> { <faults::schedule::Draw<'a>>::new }
fn _792<'a>(it: faults::scenario::Staging<'a>) -> impl Clone + Copy + Debug + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe { it }
fn _793<'a>(it: faults::schedule::Draw<'a>) -> impl Clone + Debug + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe { it }
fn _794<'de>(it: faults::Command) -> impl serde::de::Deserialize<'de> { it }
fn _795<'de>(it: faults::CrashPoint) -> impl serde::de::Deserialize<'de> { it }
fn _796<'de>(it: faults::Rule) -> impl serde::de::Deserialize<'de> { it }
fn _797<'de>(it: faults::evidence::DiskHits) -> impl serde::de::Deserialize<'de> { it }
fn _798<'de>(it: faults::evidence::FailpointHit) -> impl serde::de::Deserialize<'de> { it }
fn _799<'de>(it: faults::evidence::Losses) -> impl serde::de::Deserialize<'de> where faults::evidence::Losses: Default { it }
fn _800<'de>(it: faults::evidence::NameChange) -> impl serde::de::Deserialize<'de> { it }
fn _801<'de>(it: faults::evidence::Parameters) -> impl serde::de::Deserialize<'de> where faults::evidence::Parameters: Default { it }
fn _802<'de>(it: faults::kinds::Action) -> impl serde::de::Deserialize<'de> { it }
fn _803<'de>(it: faults::kinds::Command) -> impl serde::de::Deserialize<'de> where faults::kinds::Command: Default { it }
fn _804<'de>(it: faults::kinds::CrashPoint) -> impl serde::de::Deserialize<'de> where faults::kinds::CrashPoint: Default { it }
fn _805<'de>(it: faults::kinds::DeleteFile) -> impl serde::de::Deserialize<'de> where faults::kinds::DeleteFile: Default { it }
fn _806<'de>(it: faults::kinds::DnsFailure) -> impl serde::de::Deserialize<'de> where faults::kinds::DnsFailure: Default { it }
fn _807<'de>(it: faults::kinds::Failpoint) -> impl serde::de::Deserialize<'de> where faults::kinds::Failpoint: Default { it }
fn _808<'de>(it: faults::kinds::FailpointAction) -> impl serde::de::Deserialize<'de> { it }
fn _809<'de>(it: faults::kinds::Kind) -> impl serde::de::Deserialize<'de> { it }
fn _810<'de>(it: faults::kinds::NewAddress) -> impl serde::de::Deserialize<'de> where faults::kinds::NewAddress: Default { it }
fn _811<'de>(it: faults::kinds::PauseThread) -> impl serde::de::Deserialize<'de> where faults::kinds::PauseThread: Default { it }
fn _812<'de>(it: faults::kinds::Point) -> impl serde::de::Deserialize<'de> { it }
fn _813<'de>(it: faults::kinds::Replace) -> impl serde::de::Deserialize<'de> where faults::kinds::Replace: Default { it }
fn _814<'de>(it: faults::kinds::RestoreData) -> impl serde::de::Deserialize<'de> where faults::kinds::RestoreData: Default { it }
fn _815<'de>(it: faults::kinds::TruncateFile) -> impl serde::de::Deserialize<'de> where faults::kinds::TruncateFile: Default { it }
fn _816<'de>(it: faults::kinds::Undo) -> impl serde::de::Deserialize<'de> { it }
fn _817<'de>(it: faults::scenario::Load) -> impl serde::de::Deserialize<'de> { it }
fn _818<'de>(it: faults::scenario::Offer) -> impl serde::de::Deserialize<'de> { it }
fn _819<'de>(it: faults::scenario::Scenario) -> impl serde::de::Deserialize<'de> { it }
fn _820<'de>(it: faults::scenario::Scene) -> impl serde::de::Deserialize<'de> { it }
fn _821<'de>(it: faults::scenario::State) -> impl serde::de::Deserialize<'de> { it }
fn _822<'de>(it: faults::schedule::Condition) -> impl serde::de::Deserialize<'de> { it }
fn _823<'de>(it: faults::schedule::Event) -> impl serde::de::Deserialize<'de> { it }
fn _824<'de>(it: faults::schedule::Planned) -> impl serde::de::Deserialize<'de> { it }
fn _825<'de>(it: faults::schedule::Schedule) -> impl serde::de::Deserialize<'de> { it }
fn _826<'de>(it: faults::target::FileAccess) -> impl serde::de::Deserialize<'de> { it }
fn _827<'de>(it: faults::target::FileOperation) -> impl serde::de::Deserialize<'de> { it }
fn _828<'de>(it: faults::target::Harm) -> impl serde::de::Deserialize<'de> { it }
fn _829<'de>(it: faults::target::ProgramAction) -> impl serde::de::Deserialize<'de> { it }
fn _830<'de>(it: faults::target::Purpose) -> impl serde::de::Deserialize<'de> { it }
fn _831<'de>(it: faults::target::Trap) -> impl serde::de::Deserialize<'de> { it }
fn _832<'s>(a0: &'s faults::injector::Injector) -> impl Iterator<Item = (u64, faults::kinds::Kind, &'s [faults::Name])> { <faults::injector::Injector>::active(a0) }
fn _833<'s>(a0: &'s faults::schedule::Planned) -> impl Iterator<Item = &'s faults::schedule::Condition> { <faults::schedule::Planned>::conditions(a0) }
fn _834(it: whitewater::history::History) -> histories::History { it }
fn _835(it: whitewater::history::Operation) -> histories::Operation { it }
fn _836<'a>(it: whitewater::history::Operations<'a>) -> histories::Operations<'a> { it }
fn _837(it: whitewater::history::Outcome) -> histories::Outcome { it }
const _: &str = histories::REBALANCE_LOG;
const _: &str = histories::SEEK_TO_BEGINNING;
fn _840(it: whitewater::history::Value) -> histories::Value { it }
const _: fn(&str) -> Option<histories::Value> = histories::edn::first_value;
fn _842<T: serde::de::DeserializeOwned>() -> fn(&histories::Value) -> Option<T> { histories::from_value::<T> }
fn _843<'de, D: serde::de::Deserializer<'de>, T: serde::de::DeserializeOwned + Default>() -> fn(D) -> Result<T, D::Error> { histories::or_default::<D, T> }
use histories::records as _;
numbered!(histories::records::Layout: JsonRecords = 0, Csv = 1, Polysi = 2);
fn _846(it: &histories::records::Layout) { use histories::records::Layout as It; let (It::JsonRecords | It::Csv | It::Polysi | _) = it; }
fn _847(it: &histories::records::Mapping) { match it { histories::records::Mapping { is_whole, initial, no_return, .. } => typed!(is_whole: bool, initial: Option<histories::Value>, no_return: Vec<String>) } }
fn _848(it: &histories::records::Origin) { match it { histories::records::Origin { assumptions, lacks_sessions, has_versions, .. } => typed!(assumptions: Vec<String>, lacks_sessions: bool, has_versions: bool) } }
fn _849(a0: &[impl AsRef<Path>], a1: Option<histories::records::Layout>, a2: &histories::records::Mapping) -> Result<(histories::History, Option<histories::Format>), histories::ReadError> { histories::records::open(a0, a1, a2) }
const _: fn(&str, &[u8], histories::records::Layout, &histories::records::Mapping) -> Result<histories::History, histories::ReadError> = histories::records::read;
fn _851(a0: &(impl serde::Serialize + ?Sized)) -> histories::Value { histories::to_value(a0) }
const _: &[histories::records::Layout] = <histories::records::Layout>::ALL;
const _: fn(&histories::Events) -> bool = <histories::Events>::has_real_time;
const _: fn(&histories::History) -> Option<Arc<histories::records::Origin>> = <histories::History>::origin;
const _: fn(&histories::History) -> bool = <histories::History>::has_blank_polls;
const _: fn(&histories::records::Mapping) -> bool = <histories::records::Mapping>::is_given;
const _: fn(&mut histories::History) -> bool = <histories::History>::number_as_in_file;
const _: fn(&mut histories::History, &[histories::Operation]) = <histories::History>::replace_operations;
const _: fn(&mut histories::History, &histories::History) -> usize = <histories::History>::fill_blank_polls;
const _: fn(&mut histories::History, &std::collections::HashSet<u64>) = <histories::History>::mark_finals;
const _: fn(&mut histories::records::Mapping, &str) -> basics::Result<()> = <histories::records::Mapping>::field;
const _: fn(&mut histories::records::Mapping, &str) -> basics::Result<()> = <histories::records::Mapping>::operation;
const _: fn(&mut histories::records::Mapping, &str) -> basics::Result<()> = <histories::records::Mapping>::status;
const _: fn(histories::records::Layout) -> &'static str = <histories::records::Layout>::name;
const _: for<'s> fn(&'s histories::records::Origin, u64) -> &'s str = <histories::records::Origin>::file;
fn _866(it: &'static str) -> impl From<histories::EventType> + From<histories::FaultPhase> + From<histories::Format> + From<histories::records::Layout> { it }
fn _867(it: basics::Error) -> impl From<histories::ReadError> + From<histories::RecordError> + From<histories::WriteError> { it }
fn _868(it: histories::records::Layout) -> impl Clone + Copy + Debug + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe { it }
fn _869(it: histories::records::Mapping) -> impl Clone + Debug + Default + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe { it }
fn _870(it: histories::records::Origin) -> impl Clone + Debug + Default + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe { it }
fn _871<'_derivative_strum>(it: &'static str) -> impl From<&'_derivative_strum histories::EventType> + From<&'_derivative_strum histories::FaultPhase> + From<&'_derivative_strum histories::Format> + From<&'_derivative_strum histories::records::Layout> { it }
fn _872<'a>() -> fn(histories::Operations<'a>) -> histories::Operations<'a> { <histories::Operations<'a>>::verbatim }
fn _873<'s, 'a>(a0: &'s histories::Operations<'a>) -> impl Iterator<Item = u64> + 's { <histories::Operations<'a>>::finals(a0) }
fn _874(it: maelstrom::challenges::Challenge) -> maelstrom::Challenge { it }
use maelstrom::challenges as _;
const _: &[&maelstrom::Challenge] = maelstrom::challenges::ALL;
const _: fn(&maelstrom::Challenge, &[faults::Name], maelstrom::Topology, &mut maelstrom::Client) -> basics::Result<()> = <maelstrom::Challenge>::set_up;
const _: fn(&maelstrom::Nodes) -> basics::Result<()> = <maelstrom::Nodes>::await_ready;
const _: fn(&maelstrom::Nodes) -> basics::Result<()> = <maelstrom::Nodes>::launch_all;
fn _880(it: &'static str) -> impl From<maelstrom::Topology> { it }
fn _881(it: basics::Error) -> impl From<maelstrom::OpenError> + From<maelstrom::StartError> { it }
fn _882(it: maelstrom::Topology) -> impl Clone + Copy + Debug + Default + Display + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize + strum::VariantArray { it }
fn _883<'_derivative_strum>(it: &'static str) -> impl From<&'_derivative_strum maelstrom::Topology> { it }
fn _884(it: raft_kv::Bug) -> impl Clone + Copy + Debug + Display + Eq + Ord + PartialEq + PartialOrd + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + std::hash::Hash + std::str::FromStr<Err = raft_kv::UnknownBug> + strum::VariantArray { it }
fn _885(it: systems::definition::Extract) -> systems::Extract { it }
fn _886(it: systems::definition::File) -> systems::File { it }
fn _887(it: systems::definition::List) -> systems::List { it }
fn _888(it: systems::definition::Logs) -> systems::Logs { it }
fn _889(it: systems::definition::On) -> systems::On { it }
fn _890(it: systems::definition::Program) -> systems::Program { it }
fn _891(it: systems::definition::ProgramVersion) -> systems::ProgramVersion { it }
fn _892(it: systems::definition::RaftKvMembers) -> systems::RaftKvMembers { it }
fn _893(it: systems::definition::Setting) -> systems::Setting { it }
fn _894(it: systems::definition::Status) -> systems::Standing { it }
fn _895(it: systems::definition::Test) -> systems::Test { it }
fn _896(it: systems::definition::Times) -> systems::Times { it }
fn _897(it: systems::definition::Vary) -> systems::Vary { it }
fn _898(it: systems::definition::Version) -> systems::Version { it }
use systems::built_in as _;
const _: &[(&str, &str)] = systems::built_in::ALL;
const _: fn(&str) -> Result<Arc<systems::definition::Definition>, systems::Problem> = systems::built_in::named;
fn _902() -> impl Iterator<Item = &'static str> + Clone { systems::built_in::names() }
const _: fn(&str) -> Result<std::borrow::Cow<'static, str>, systems::Problem> = systems::built_in::text;
use systems::definition as _;
fn _905(it: &systems::definition::Definition) { match it { systems::definition::Definition { name, about, workloads, options, faults, vary, login, client, tests, groups, client_group, nodes, program, image, copy, versions, ports, lists, files, prepare, teardown, node, beside, start, tls, ready, logs, events, roles, replicas, members, commands, failpoints, timing, group, .. } => typed!(name: String, about: String, workloads: Vec<String>, options: BTreeMap<String, systems::definition::SystemOption>, faults: systems::definition::Faults, vary: systems::Vary, login: Option<systems::definition::Login>, client: workloads::clients::options::ClientOptions, tests: systems::definition::Tests, groups: BTreeMap<String, systems::definition::Group>, client_group: Option<String>, nodes: u64, program: systems::Program, image: Option<String>, copy: BTreeMap<String, String>, versions: BTreeMap<String, systems::ProgramVersion>, ports: BTreeMap<String, u16>, lists: BTreeMap<String, systems::List>, files: Vec<systems::File>, prepare: Vec<systems::definition::Step>, teardown: Vec<systems::definition::Step>, node: systems::definition::Node, beside: Vec<systems::definition::Step>, start: systems::definition::Start, tls: Option<systems::definition::Tls>, ready: systems::definition::Ready, logs: systems::Logs, events: systems::definition::Events, roles: Option<systems::definition::Roles>, replicas: Option<systems::definition::Replicas>, members: Option<systems::definition::Members>, commands: BTreeMap<String, systems::definition::FaultCommand>, failpoints: Option<systems::definition::Failpoints>, timing: systems::Times, group: Option<String>) } }
fn _906(it: &systems::definition::Events) { match it { systems::definition::Events { candidate, leader, follower, vote, snapshot_taken, snapshot_begun, snapshot_installed, .. } => typed!(candidate: systems::definition::Patterns, leader: systems::definition::Patterns, follower: systems::definition::Patterns, vote: systems::definition::Patterns, snapshot_taken: systems::definition::Patterns, snapshot_begun: systems::definition::Patterns, snapshot_installed: systems::definition::Patterns) } }
numbered!(systems::definition::FailpointLibrary: Gofail = 0, FailRs = 1);
fn _908(it: &systems::definition::FailpointLibrary) { use systems::definition::FailpointLibrary as It; let (It::Gofail | It::FailRs | _) = it; }
fn _909(it: &systems::definition::FailpointRequests) { match it { systems::definition::FailpointRequests { list, arm, disarm, count, .. } => typed!(list: Option<systems::definition::Probe>, arm: Option<systems::definition::Probe>, disarm: Option<systems::definition::Probe>, count: Option<systems::definition::Probe>) } }
fn _910(it: &systems::definition::Failpoints) { match it { systems::definition::Failpoints { library, port, points, list, arm, disarm, .. } => typed!(library: systems::definition::FailpointLibrary, port: Option<String>, points: Vec<String>, list: Option<systems::definition::Probe>, arm: Option<systems::definition::Probe>, disarm: Option<systems::definition::Probe>) } }
fn _911(it: &systems::definition::FaultCommand) { match it { systems::definition::FaultCommand { does, command, ask, limit_ms, .. } => typed!(does: Option<faults::target::Purpose>, command: Vec<String>, ask: Option<systems::definition::Probe>, limit_ms: u64) } }
fn _912(it: &systems::definition::Faults) { match it { systems::definition::Faults { exclude, .. } => typed!(exclude: BTreeMap<faults::kinds::Kind, String>) } }
fn _913(it: &systems::definition::Group) { match it { systems::definition::Group { after, names, aliases, faults, nodes, program, image, copy, versions, ports, lists, files, prepare, teardown, node, beside, start, tls, ready, logs, events, roles, replicas, members, commands, failpoints, timing, .. } => typed!(after: Vec<String>, names: Vec<String>, aliases: Vec<String>, faults: systems::definition::Faults, nodes: u64, program: systems::Program, image: Option<String>, copy: BTreeMap<String, String>, versions: BTreeMap<String, systems::ProgramVersion>, ports: BTreeMap<String, u16>, lists: BTreeMap<String, systems::List>, files: Vec<systems::File>, prepare: Vec<systems::definition::Step>, teardown: Vec<systems::definition::Step>, node: systems::definition::Node, beside: Vec<systems::definition::Step>, start: systems::definition::Start, tls: Option<systems::definition::Tls>, ready: systems::definition::Ready, logs: systems::Logs, events: systems::definition::Events, roles: Option<systems::definition::Roles>, replicas: Option<systems::definition::Replicas>, members: Option<systems::definition::Members>, commands: BTreeMap<String, systems::definition::FaultCommand>, failpoints: Option<systems::definition::Failpoints>, timing: systems::Times) } }
fn _914(it: &systems::definition::HttpProbe) { match it { systems::definition::HttpProbe { method, path, headers, body, port, statuses, .. } => typed!(method: String, path: String, headers: BTreeMap<String, String>, body: String, port: String, statuses: Vec<u16>) } }
fn _915(it: &systems::definition::Login) { match it { systems::definition::Login { user, password, token, .. } => typed!(user: String, password: String, token: String) } }
fn _916(it: &systems::definition::MemberRequests) { match it { systems::definition::MemberRequests { add, remove, learner, list, is_member, is_learner, member_id, join_args, .. } => typed!(add: systems::definition::Probe, remove: systems::definition::Probe, learner: Option<systems::definition::Probe>, list: systems::definition::Probe, is_member: String, is_learner: Option<String>, member_id: Option<String>, join_args: Option<Vec<String>>) } }
fn _917(it: &systems::definition::Members) { use systems::definition::Members as It; match it { It::RaftKv { 0: _0, .. } => typed!(_0: systems::RaftKvMembers), It::Requests { 0: _0, .. } => typed!(_0: Box<systems::definition::MemberRequests>), _ => {} } }
fn _918(it: &systems::definition::Members) { use systems::definition::Members as It; let (It::RaftKv(_) | It::Requests(_) | _) = it; }
numbered!(systems::definition::Moment: Before = 0, Each = 1, Bootstrap = 2);
fn _920(it: &systems::definition::Moment) { use systems::definition::Moment as It; let (It::Before | It::Each | It::Bootstrap | _) = it; }
fn _921(it: &systems::definition::Node) { match it { systems::definition::Node { name, args, args_of_first, args_of_others, args_of_new_cluster, env, working_dir, user, pass_option, restart, .. } => typed!(name: Option<String>, args: Vec<String>, args_of_first: Vec<String>, args_of_others: Vec<String>, args_of_new_cluster: Vec<String>, env: BTreeMap<String, String>, working_dir: Option<String>, user: Option<String>, pass_option: Vec<String>, restart: Option<systems::definition::Restart>) } }
fn _922(it: &systems::definition::Piece) { use systems::definition::Piece as It; match it { It::Text { 0: _0, .. } => typed!(_0: String), It::Words { 0: _0, .. } => typed!(_0: Vec<String>), _ => {} } }
fn _923(it: &systems::definition::Piece) { use systems::definition::Piece as It; let (It::Text(_) | It::Words(_) | _) = it; }
fn _924(it: &systems::definition::Probe) { use systems::definition::Probe as It; match it { It::Http { 0: _0, .. } => typed!(_0: systems::definition::HttpProbe), It::Tcp { 0: _0, .. } => typed!(_0: systems::definition::TcpProbe), It::Command { 0: _0, .. } => typed!(_0: Vec<String>), It::Client { 0: _0, .. } => typed!(_0: Vec<String>), It::Sql { 0: _0, .. } => typed!(_0: String), _ => {} } }
fn _925(it: &systems::definition::Probe) { use systems::definition::Probe as It; let (It::Http(_) | It::Tcp(_) | It::Command(_) | It::Client(_) | It::Sql(_) | _) = it; }
fn _926(it: &systems::definition::Ready) { match it { systems::definition::Ready { port, ask, limit_ms, recovery_limit_ms, .. } => typed!(port: String, ask: Option<systems::definition::Probe>, limit_ms: u64, recovery_limit_ms: Option<u64>) } }
fn _927(it: &systems::definition::Replicas) { match it { systems::definition::Replicas { ask, digest, position, recent, settle_ms, .. } => typed!(ask: systems::definition::Probe, digest: Option<systems::Extract>, position: Option<systems::Extract>, recent: Option<workloads::Pattern>, settle_ms: u64) } }
fn _928(it: &systems::definition::Restart) { match it { systems::definition::Restart { when, delay_ms, loop_exits, stable_ms, .. } => typed!(when: systems::definition::RestartWhen, delay_ms: u64, loop_exits: u64, stable_ms: u64) } }
numbered!(systems::definition::RestartWhen: OnFailure = 0, Always = 1);
fn _930(it: &systems::definition::RestartWhen) { use systems::definition::RestartWhen as It; let (It::OnFailure | It::Always | _) = it; }
fn _931(it: &systems::definition::Roles) { match it { systems::definition::Roles { ask, leads, term, term_is_kept, commit, follows, may_lack, .. } => typed!(ask: systems::definition::Probe, leads: systems::Test, term: Option<systems::Extract>, term_is_kept: bool, commit: Option<systems::Extract>, follows: Option<systems::Extract>, may_lack: bool) } }
fn _932(it: &systems::definition::Start) { match it { systems::definition::Start { one_by_one, before, each, bootstrap, .. } => typed!(one_by_one: bool, before: Vec<systems::definition::StartStep>, each: Vec<systems::definition::StartStep>, bootstrap: Vec<systems::definition::StartStep>) } }
fn _933(it: &systems::definition::StartStep) { match it { systems::definition::StartStep { command, ask, on, once, until, capture, limit_ms, .. } => typed!(command: Vec<String>, ask: Option<systems::definition::Probe>, on: Option<systems::On>, once: bool, until: Option<systems::Test>, capture: BTreeMap<String, systems::Extract>, limit_ms: Option<u64>) } }
fn _934(it: &systems::definition::Step) { match it { systems::definition::Step { command, on, name, env, .. } => typed!(command: Vec<String>, on: systems::On, name: Option<String>, env: BTreeMap<String, String>) } }
fn _935(it: &systems::definition::SystemOption) { match it { systems::definition::SystemOption { default, help, secret, env, file, values, .. } => typed!(default: String, help: String, secret: bool, env: Option<String>, file: Option<String>, values: BTreeMap<String, BTreeMap<String, systems::definition::Piece>>) } }
fn _936(it: &systems::definition::TcpProbe) { match it { systems::definition::TcpProbe { send, port, .. } => typed!(send: String, port: String) } }
fn _937(it: &systems::definition::Tests) { match it { systems::definition::Tests { env, .. } => typed!(env: BTreeMap<String, String>) } }
fn _938(it: &systems::definition::Tls) { match it { systems::definition::Tls { when, ports, authority, verify, certificate, key, server_name, common_name, client_common_name, .. } => typed!(when: BTreeMap<String, String>, ports: Option<Vec<String>>, authority: Option<String>, verify: Option<bool>, certificate: Option<String>, key: Option<String>, server_name: Option<String>, common_name: Option<String>, client_common_name: Option<String>) } }
fn _939<'a>(it: &systems::definition::Told<'a>) { match it { systems::definition::Told { event, term, candidate, .. } => typed!(event: faults::schedule::Event, term: Option<u64>, candidate: Option<&'a str>) } }
const _: fn(&str) -> bool = systems::definition::is_version_name;
use systems::layout as _;
fn _942<'a>(it: &systems::layout::Layout<'a>) { match it { systems::layout::Layout { definition, nodes, here, options, captured, has_names, certificates, groups, .. } => typed!(definition: &'a systems::definition::Definition, nodes: &'a [systems::Place], here: &'a Path, options: &'a BTreeMap<String, String>, captured: Option<&'a systems::Captured>, has_names: bool, certificates: &'a Path, groups: &'a BTreeMap<String, Vec<systems::Place>>) } }
use systems::tls as _;
const _: &str = systems::tls::FOLDER;
const _: &str = systems::tls::PREFIX;
const _: fn(&str, &workloads::clients::tls::Identity, &workloads::clients::tls::Identity) -> Vec<(&'static str, String)> = systems::tls::files;
const _: fn(&str) -> Vec<u64> = systems::definition::version_numbers;
const _: fn(&Path) -> Result<systems::definition::Definition, systems::Problem> = <systems::definition::Definition>::read;
const _: fn(&mut systems::definition::Definition) = <systems::definition::Definition>::offer_workloads;
const _: fn(&str) -> Result<systems::definition::Definition, systems::Problem> = <systems::definition::Definition>::parse;
const _: fn(&str, &str, &str) -> systems::definition::HttpProbe = <systems::definition::HttpProbe>::new;
const _: fn(&systems::Captured, &str, Option<&str>, String) = <systems::Captured>::insert;
const _: fn(&systems::Scope, &str) -> basics::Result<String> = <systems::Scope>::expand;
const _: fn(&systems::Scope, &str) -> basics::Result<String> = <systems::Scope>::fill_text;
const _: fn(&systems::Scope, &str) -> basics::Result<workloads::Pattern> = <systems::Scope>::regex;
const _: fn(&systems::Test, &str) -> bool = <systems::Test>::passes;
const _: fn(&systems::Test, &systems::Scope) -> basics::Result<systems::Test> = <systems::Test>::filled;
const _: fn(&systems::definition::Definition) -> Option<Vec<String>> = <systems::definition::Definition>::join_args;
const _: fn(&systems::definition::Definition) -> Vec<faults::scenario::Offer> = <systems::definition::Definition>::offered_commands;
const _: fn(&systems::definition::Definition) -> Vec<systems::definition::Definition> = <systems::definition::Definition>::each_group;
const _: fn(&systems::definition::Definition) -> bool = <systems::definition::Definition>::has_client;
const _: fn(&systems::definition::Definition) -> bool = <systems::definition::Definition>::has_clients;
const _: fn(&systems::definition::Definition) -> bool = <systems::definition::Definition>::has_elections;
const _: fn(&systems::definition::Definition) -> bool = <systems::definition::Definition>::has_learners;
const _: fn(&systems::definition::Definition) -> bool = <systems::definition::Definition>::readmits;
const _: fn(&systems::definition::Definition) -> bool = <systems::definition::Definition>::runs_entry_point;
const _: fn(&systems::definition::Definition) -> u16 = <systems::definition::Definition>::client_port;
const _: fn(&systems::definition::Definition) -> usize = <systems::definition::Definition>::stage;
const _: fn(&systems::definition::Definition, &BTreeMap<String, String>) -> Result<workloads::clients::options::ClientOptions, systems::Problem> = <systems::definition::Definition>::client_with;
const _: fn(&systems::definition::Definition, &BTreeMap<String, String>, Option<u64>) -> Result<Option<faults::Timing>, systems::Problem> = <systems::definition::Definition>::timing_with;
const _: fn(&systems::definition::Definition, &str) -> Option<systems::definition::Definition> = <systems::definition::Definition>::adapted_to;
const _: fn(&systems::definition::Definition, &str) -> Result<systems::definition::Definition, systems::Problem> = <systems::definition::Definition>::of_group;
const _: fn(&systems::definition::Definition, &str) -> Vec<String> = <systems::definition::Definition>::fields_with;
const _: fn(&systems::definition::Definition, &str) -> u16 = <systems::definition::Definition>::port;
const _: fn(&systems::definition::Definition, &str, usize) -> basics::Result<Vec<String>> = <systems::definition::Definition>::aliases;
const _: fn(&systems::definition::Definition, u64) -> Vec<String> = <systems::definition::Definition>::node_names;
const _: fn(&systems::definition::Events, faults::schedule::Event) -> bool = <systems::definition::Events>::shows;
const _: fn(&systems::definition::Failpoints) -> systems::definition::FailpointRequests = <systems::definition::Failpoints>::requests;
const _: fn(&systems::definition::FaultCommand) -> systems::definition::Probe = <systems::definition::FaultCommand>::probe;
const _: fn(&systems::definition::HttpProbe, u16) -> bool = <systems::definition::HttpProbe>::accepts;
const _: fn(&systems::definition::Login, &systems::Scope) -> basics::Result<Option<workloads::clients::Login>> = <systems::definition::Login>::filled;
const _: fn(&systems::definition::Replicas, &str) -> Option<String> = <systems::definition::Replicas>::digest_in;
const _: fn(&systems::definition::Replicas, &str) -> Option<u64> = <systems::definition::Replicas>::position_in;
const _: fn(&systems::definition::Roles, &str) -> systems::Standing = <systems::definition::Roles>::judge;
const _: fn(&systems::definition::Roles, &systems::Scope) -> basics::Result<systems::definition::Roles> = <systems::definition::Roles>::filled;
const _: fn(&systems::definition::StartStep) -> systems::definition::Probe = <systems::definition::StartStep>::probe;
const _: fn(&systems::definition::StartStep, systems::definition::Moment) -> systems::On = <systems::definition::StartStep>::nodes;
const _: fn(&systems::definition::SystemOption) -> bool = <systems::definition::SystemOption>::is_secret;
const _: fn(&systems::definition::Tls) -> bool = <systems::definition::Tls>::is_throw_away;
const _: fn(Arc<systems::definition::Definition>, &BTreeMap<String, String>) -> Result<Arc<systems::definition::Definition>, systems::Problem> = <systems::definition::Definition>::chosen;
const _: fn(systems::Scope, &Path) -> systems::Scope = <systems::Scope>::running;
const _: fn(systems::Scope, &Path) -> systems::Scope = <systems::Scope>::with_certificates_in;
const _: fn(systems::Scope, &str) -> systems::Scope = <systems::Scope>::of_member;
const _: fn(systems::Scope, &str, &str) -> systems::Scope = <systems::Scope>::of_failpoint;
const _: fn(systems::definition::Moment) -> &'static str = <systems::definition::Moment>::name;
const _: for<'s> fn(&'s systems::definition::Definition) -> &'s str = <systems::definition::Definition>::usual_workload;
const _: for<'s> fn(&'s systems::definition::Definition) -> Option<&'s str> = <systems::definition::Definition>::group_of_clients;
const _: for<'s> fn(&'s systems::definition::Definition) -> Option<&'s str> = <systems::definition::Definition>::main_group;
const _: for<'s> fn(&'s systems::definition::Definition) -> Option<&'s systems::definition::Group> = <systems::definition::Definition>::as_group;
const _: for<'s> fn(&'s systems::definition::Definition) -> Vec<&'s str> = <systems::definition::Definition>::version_names;
const _: for<'s> fn(&'s systems::definition::Definition, &BTreeMap<String, String>) -> Option<&'s systems::definition::Tls> = <systems::definition::Definition>::tls_with;
const _: for<'s> fn(&'s systems::definition::Start, systems::definition::Moment) -> &'s [systems::definition::StartStep] = <systems::definition::Start>::steps;
const _: u64 = <systems::definition::Replicas>::SETTLE_MS;
fn _1004(a0: &systems::definition::Events) -> impl Iterator<Item = faults::schedule::Event> { <systems::definition::Events>::shown(a0) }
fn _1005(it: Box<systems::MemberRequests>) -> impl basics::Released<Successor = Box<systems::definition::MemberRequests>, Error = basics::TooNew> { it }
fn _1006(it: basics::Error) -> impl From<systems::Problem> { it }
fn _1007(it: systems::Captured) -> impl Clone + Debug + Default + Send + Sync + Unpin { it }
fn _1008(it: systems::Definition) -> impl Clone + Debug + Eq + PartialEq + RefUnwindSafe + Send + Sync + TryFrom<systems::definition::Definition, Error = basics::TooNew> + Unpin + UnwindSafe + basics::Released<Successor = systems::definition::Definition, Error = basics::TooNew> + serde::Serialize { it }
fn _1009(it: systems::FaultCommand) -> impl Clone + Debug + Eq + From<systems::definition::FaultCommand> + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + basics::Released<Successor = systems::definition::FaultCommand, Error = std::convert::Infallible> + serde::Serialize { it }
fn _1010(it: systems::Faults) -> impl Clone + Debug + Default + Eq + PartialEq + RefUnwindSafe + Send + Sync + TryFrom<systems::definition::Faults, Error = basics::TooNew> + Unpin + UnwindSafe + basics::Released<Successor = systems::definition::Faults, Error = basics::TooNew> + serde::Serialize { it }
fn _1011(it: systems::HttpProbe) -> impl Clone + Debug + Eq + From<systems::definition::HttpProbe> + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + basics::Released<Successor = systems::definition::HttpProbe, Error = std::convert::Infallible> + serde::Serialize { it }
fn _1012(it: systems::MemberRequests) -> impl Clone + Debug + Eq + PartialEq + RefUnwindSafe + Send + Sync + TryFrom<systems::definition::MemberRequests, Error = basics::TooNew> + Unpin + UnwindSafe + basics::Released<Successor = systems::definition::MemberRequests, Error = basics::TooNew> + serde::Serialize { it }
fn _1013(it: systems::Members) -> impl Clone + Debug + Eq + PartialEq + RefUnwindSafe + Send + Sync + TryFrom<systems::definition::Members, Error = basics::TooNew> + Unpin + UnwindSafe + basics::Released<Successor = systems::definition::Members, Error = basics::TooNew> + serde::Serialize { it }
fn _1014(it: systems::Node) -> impl Clone + Debug + Default + Eq + From<systems::definition::Node> + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + basics::Released<Successor = systems::definition::Node, Error = std::convert::Infallible> + serde::Serialize { it }
fn _1015(it: systems::Probe) -> impl Clone + Debug + Eq + PartialEq + RefUnwindSafe + Send + Sync + TryFrom<systems::definition::Probe, Error = basics::TooNew> + Unpin + UnwindSafe + basics::Released<Successor = systems::definition::Probe, Error = basics::TooNew> + serde::Serialize { it }
fn _1016(it: systems::Ready) -> impl Clone + Debug + Default + Eq + PartialEq + RefUnwindSafe + Send + Sync + TryFrom<systems::definition::Ready, Error = basics::TooNew> + Unpin + UnwindSafe + basics::Released<Successor = systems::definition::Ready, Error = basics::TooNew> + serde::Serialize { it }
fn _1017(it: systems::Replicas) -> impl Clone + Debug + Eq + PartialEq + RefUnwindSafe + Send + Sync + TryFrom<systems::definition::Replicas, Error = basics::TooNew> + Unpin + UnwindSafe + basics::Released<Successor = systems::definition::Replicas, Error = basics::TooNew> + serde::Serialize { it }
fn _1018(it: systems::Roles) -> impl Clone + Debug + Eq + PartialEq + RefUnwindSafe + Send + Sync + TryFrom<systems::definition::Roles, Error = basics::TooNew> + Unpin + UnwindSafe + basics::Released<Successor = systems::definition::Roles, Error = basics::TooNew> + serde::Serialize { it }
fn _1019(it: systems::Start) -> impl Clone + Debug + Default + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + basics::Released<Successor = systems::definition::Start, Error = basics::TooNew> + serde::Serialize { it }
fn _1020(it: systems::Step) -> impl Clone + Debug + Eq + From<systems::definition::Step> + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + basics::Released<Successor = systems::definition::Step, Error = std::convert::Infallible> + serde::Serialize { it }
fn _1021(it: systems::SystemOption) -> impl Clone + Debug + Eq + From<systems::definition::SystemOption> + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + basics::Released<Successor = systems::definition::SystemOption, Error = std::convert::Infallible> + serde::Serialize { it }
fn _1022(it: systems::TcpProbe) -> impl Clone + Debug + Eq + From<systems::definition::TcpProbe> + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + basics::Released<Successor = systems::definition::TcpProbe, Error = std::convert::Infallible> + serde::Serialize { it }
fn _1023(it: systems::definition::Definition) -> impl Clone + Debug + Eq + From<systems::Definition> + PartialEq + Send + Sync + Unpin + serde::Serialize { it }
fn _1024(it: systems::definition::Events) -> impl Clone + Debug + Default + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _1025(it: systems::definition::FailpointLibrary) -> impl Clone + Copy + Debug + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _1026(it: systems::definition::FailpointRequests) -> impl Clone + Debug + Default + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe { it }
fn _1027(it: systems::definition::Failpoints) -> impl Clone + Debug + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _1028(it: systems::definition::FaultCommand) -> impl Clone + Debug + Eq + From<systems::FaultCommand> + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _1029(it: systems::definition::Faults) -> impl Clone + Debug + Default + Eq + From<systems::Faults> + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _1030(it: systems::definition::Group) -> impl Clone + Debug + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _1031(it: systems::definition::HttpProbe) -> impl Clone + Debug + Eq + From<systems::HttpProbe> + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _1032(it: systems::definition::Login) -> impl Clone + Debug + Default + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _1033(it: systems::definition::MemberRequests) -> impl Clone + Debug + Eq + From<systems::MemberRequests> + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _1034(it: systems::definition::Members) -> impl Clone + Debug + Eq + From<systems::Members> + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _1035(it: systems::definition::Moment) -> impl Clone + Copy + Debug + Eq + Ord + PartialEq + PartialOrd + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe { it }
fn _1036(it: systems::definition::Node) -> impl Clone + Debug + Default + Eq + From<systems::Node> + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _1037(it: systems::definition::Patterns) -> impl Clone + Debug + Default + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _1038(it: systems::definition::Piece) -> impl Clone + Debug + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _1039(it: systems::definition::Probe) -> impl Clone + Debug + Eq + From<systems::Probe> + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _1040(it: systems::definition::Ready) -> impl Clone + Debug + Default + Eq + From<systems::Ready> + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _1041(it: systems::definition::Replicas) -> impl Clone + Debug + Eq + From<systems::Replicas> + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _1042(it: systems::definition::Restart) -> impl Clone + Copy + Debug + Default + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _1043(it: systems::definition::RestartWhen) -> impl Clone + Copy + Debug + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _1044(it: systems::definition::Roles) -> impl Clone + Debug + Eq + From<systems::Roles> + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _1045(it: systems::definition::Start) -> impl Clone + Debug + Default + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _1046(it: systems::definition::StartStep) -> impl Clone + Debug + Default + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _1047(it: systems::definition::Step) -> impl Clone + Debug + Eq + From<systems::Step> + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _1048(it: systems::definition::SystemOption) -> impl Clone + Debug + Default + Eq + From<systems::SystemOption> + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _1049(it: systems::definition::TcpProbe) -> impl Clone + Debug + Eq + From<systems::TcpProbe> + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _1050(it: systems::definition::Tests) -> impl Clone + Debug + Default + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _1051(it: systems::definition::Tls) -> impl Clone + Debug + Default + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _1052<'a>() -> fn(&'a systems::definition::Definition, &'a [systems::Place], &'a Path, &'a BTreeMap<String, String>) -> systems::layout::Layout<'a> { <systems::layout::Layout<'a>>::new }
fn _1053<'a>() -> fn(&systems::layout::Layout<'a>) -> systems::Scope { <systems::layout::Layout<'a>>::common_scope }
fn _1054<'a>() -> fn(&systems::layout::Layout<'a>, usize) -> basics::Result<Vec<String>> { <systems::layout::Layout<'a>>::args }
fn _1055<'a>() -> fn(&systems::layout::Layout<'a>, usize) -> basics::Result<Vec<String>> { <systems::layout::Layout<'a>>::args_of_new_cluster }
fn _1056<'a>() -> fn(&systems::layout::Layout<'a>, usize) -> basics::Result<systems::Scope> { <systems::layout::Layout<'a>>::scope }
fn _1057<'a>() -> fn(&systems::layout::Layout<'a>, usize, &str) -> basics::Result<Vec<String>> { <systems::layout::Layout<'a>>::args_of_version }
fn _1058<'a>(a0: &'a systems::definition::Replicas, a1: &'a str) -> impl Iterator<Item = (u64, &'a str)> { <systems::definition::Replicas>::recent_in(a0, a1) }
fn _1059<'a>(a0: &systems::definition::Events, a1: &'a str) -> impl Iterator<Item = systems::definition::Told<'a>> { <systems::definition::Events>::in_line(a0, a1) }
fn _1060<'a>(it: systems::definition::Told<'a>) -> impl Clone + Debug + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe { it }
fn _1061<'a>(it: systems::layout::Layout<'a>) -> impl Clone + Copy + Debug + Send + Sync + Unpin { it }
fn _1062<'de>(it: systems::Faults) -> impl serde::de::Deserialize<'de> { it }
fn _1063<'de>(it: systems::Node) -> impl serde::de::Deserialize<'de> { it }
fn _1064<'de>(it: systems::Ready) -> impl serde::de::Deserialize<'de> { it }
fn _1065<'de>(it: systems::definition::Definition) -> impl serde::de::Deserialize<'de> { it }
fn _1066<'de>(it: systems::definition::Events) -> impl serde::de::Deserialize<'de> where systems::definition::Events: Default { it }
fn _1067<'de>(it: systems::definition::FailpointLibrary) -> impl serde::de::Deserialize<'de> { it }
fn _1068<'de>(it: systems::definition::Failpoints) -> impl serde::de::Deserialize<'de> { it }
fn _1069<'de>(it: systems::definition::FaultCommand) -> impl serde::de::Deserialize<'de> { it }
fn _1070<'de>(it: systems::definition::Faults) -> impl serde::de::Deserialize<'de> where systems::definition::Faults: Default { it }
fn _1071<'de>(it: systems::definition::Group) -> impl serde::de::Deserialize<'de> { it }
fn _1072<'de>(it: systems::definition::HttpProbe) -> impl serde::de::Deserialize<'de> { it }
fn _1073<'de>(it: systems::definition::Login) -> impl serde::de::Deserialize<'de> where systems::definition::Login: Default { it }
fn _1074<'de>(it: systems::definition::MemberRequests) -> impl serde::de::Deserialize<'de> { it }
fn _1075<'de>(it: systems::definition::Members) -> impl serde::de::Deserialize<'de> { it }
fn _1076<'de>(it: systems::definition::Node) -> impl serde::de::Deserialize<'de> where systems::definition::Node: Default { it }
fn _1077<'de>(it: systems::definition::Patterns) -> impl serde::de::Deserialize<'de> { it }
fn _1078<'de>(it: systems::definition::Piece) -> impl serde::de::Deserialize<'de> { it }
fn _1079<'de>(it: systems::definition::Probe) -> impl serde::de::Deserialize<'de> { it }
fn _1080<'de>(it: systems::definition::Ready) -> impl serde::de::Deserialize<'de> where systems::definition::Ready: Default { it }
fn _1081<'de>(it: systems::definition::Replicas) -> impl serde::de::Deserialize<'de> { it }
fn _1082<'de>(it: systems::definition::Restart) -> impl serde::de::Deserialize<'de> where systems::definition::Restart: Default { it }
fn _1083<'de>(it: systems::definition::RestartWhen) -> impl serde::de::Deserialize<'de> { it }
fn _1084<'de>(it: systems::definition::Roles) -> impl serde::de::Deserialize<'de> { it }
fn _1085<'de>(it: systems::definition::Start) -> impl serde::de::Deserialize<'de> where systems::definition::Start: Default { it }
fn _1086<'de>(it: systems::definition::StartStep) -> impl serde::de::Deserialize<'de> where systems::definition::StartStep: Default { it }
fn _1087<'de>(it: systems::definition::Step) -> impl serde::de::Deserialize<'de> { it }
fn _1088<'de>(it: systems::definition::SystemOption) -> impl serde::de::Deserialize<'de> { it }
fn _1089<'de>(it: systems::definition::TcpProbe) -> impl serde::de::Deserialize<'de> { it }
fn _1090<'de>(it: systems::definition::Tests) -> impl serde::de::Deserialize<'de> where systems::definition::Tests: Default { it }
fn _1091<'de>(it: systems::definition::Tls) -> impl serde::de::Deserialize<'de> where systems::definition::Tls: Default { it }
fn _1092<'i>() -> fn(&systems::layout::Layout<'i>, &workloads::clients::options::ClientOptions) -> basics::Result<workloads::clients::options::ClientOptions, systems::Problem> { <systems::layout::Layout<'i>>::client }
fn _1093<'s>(a0: &'s systems::definition::Definition) -> impl Iterator<Item = (&'s str, systems::On)> { <systems::definition::Definition>::named_programs(a0) }
fn _1094<'s>(a0: &'s systems::definition::Start) -> impl Iterator<Item = (systems::definition::Moment, usize, &'s systems::definition::StartStep)> { <systems::definition::Start>::all_steps(a0) }
fn _1095(it: &whitewater::CheckOptions) { match it { whitewater::CheckOptions { more_files, model, model_program, workload, checks, consistency_models, all, format, keys, initial, nil_reads, failed_cas, numbers_by_value, linearizable, negative_balances, total_amount, accounts, ww_deps, records, limits, .. } => typed!(more_files: Vec<PathBuf>, model: Option<String>, model_program: Option<String>, workload: Option<String>, checks: Vec<String>, consistency_models: Vec<String>, all: bool, format: String, keys: whitewater::cli::args::KeysArg, initial: Option<String>, nil_reads: whitewater::cli::args::NilReadsArg, failed_cas: Option<whitewater::cli::args::FailedCasArg>, numbers_by_value: bool, linearizable: bool, negative_balances: bool, total_amount: Option<i64>, accounts: Vec<String>, ww_deps: bool, records: whitewater::RecordOptions, limits: whitewater::cli::args::LimitArgs) } }
fn _1096(it: &whitewater::CheckPlan) { match it { whitewater::CheckPlan { model, consistency, availability, time_limit_ms, memory_limit_mib, keep_going, program, .. } => typed!(model: String, consistency: Vec<String>, availability: Option<maelstrom::Availability>, time_limit_ms: u64, memory_limit_mib: u64, keep_going: bool, program: _) } }
fn _1097(it: &whitewater::Checked) { match it { whitewater::Checked { history, criteria, judged, .. } => typed!(history: histories::History, criteria: _, judged: whitewater::Judged) } }
numbered!(whitewater::Exit: Valid = 0, Violation = 1, Usage = 2, Undecided = 3, NotRun = 4);
fn _1099(it: &whitewater::Exit) { use whitewater::Exit as It; let (It::Valid | It::Violation | It::Usage | It::Undecided | It::NotRun) = it; }
fn _1100(it: whitewater::cli::exit::Exit) -> whitewater::Exit { it }
fn _1101(it: &whitewater::FaultPlan) { match it { whitewater::FaultPlan { profile, required, must_have, explicit, interval_ms, duration_ms, overlap_max, quiet_start_ms, quiet_end_ms, recovery_limit_ms, liveness_limit_ms, kinds, scenarios, .. } => typed!(profile: faults::Profile, required: bool, must_have: BTreeSet<faults::kinds::Kind>, explicit: bool, interval_ms: u64, duration_ms: u64, overlap_max: u32, quiet_start_ms: u64, quiet_end_ms: u64, recovery_limit_ms: u64, liveness_limit_ms: Option<u64>, kinds: BTreeMap<faults::kinds::Kind, u32>, scenarios: _) } }
fn _1102(it: whitewater::interrupt::Interrupt) -> whitewater::Interrupt { it }
fn _1103(it: &whitewater::Judged) { match it { whitewater::Judged { report, coverage, messages, elapsed_ms, .. } => typed!(report: checkers::results::Report, coverage: Vec<whitewater::coverage::KindCoverage>, messages: Option<histories::Value>, elapsed_ms: u64) } }
fn _1104(it: &whitewater::Outcome) { match it { whitewater::Outcome { folder, plan, judged, failure, unavailable, stopped, online, complaints, violations, .. } => typed!(folder: whitewater::RunFolder, plan: whitewater::plan::Plan, judged: Option<(histories::History, whitewater::judge::Judged)>, failure: Option<whitewater::controller::notice::Failure>, unavailable: Vec<whitewater::controller::notice::UnavailableFault>, stopped: bool, online: whitewater::online::Findings, complaints: Vec<String>, violations: whitewater::violations::Violations) } }
fn _1105(it: &whitewater::Plan) { match it { whitewater::Plan { version, seed, duration_ms, sandbox, disk_faults, disk, history_format, network, deterministic, system, workload, tests, faults, check, maelstrom, schedule, .. } => typed!(version: u32, seed: u64, duration_ms: u64, sandbox: whitewater::plan::SandboxMode, disk_faults: bool, disk: whitewater::plan::DiskKind, history_format: whitewater::plan::HistoryFormat, network: whitewater::plan::NetworkPlan, deterministic: _, system: whitewater::SystemPlan, workload: whitewater::WorkloadPlan, tests: _, faults: whitewater::FaultPlan, check: whitewater::CheckPlan, maelstrom: Option<maelstrom::MaelstromOptions>, schedule: faults::schedule::Schedule) } }
fn _1106(it: whitewater::PlanError) -> systems::Problem { it }
fn _1107(it: &whitewater::RecordOptions) { match it { whitewater::RecordOptions { fields, operations, statuses, no_return, whole, .. } => typed!(fields: Vec<String>, operations: Vec<String>, statuses: Vec<String>, no_return: Vec<String>, whole: Option<bool>) } }
fn _1108(it: whitewater::store::RunFolder) -> whitewater::RunFolder { it }
fn _1109(it: &whitewater::RunOutcome) { match it { whitewater::RunOutcome { folder, plan, judged, failure, unavailable, stopped, live, complaints, violations, .. } => typed!(folder: whitewater::RunFolder, plan: whitewater::Plan, judged: Option<(histories::History, whitewater::Judged)>, failure: Option<whitewater::controller::notice::Failure>, unavailable: Vec<whitewater::controller::notice::UnavailableFault>, stopped: bool, live: whitewater::online::Findings, complaints: Vec<String>, violations: whitewater::violations::Violations) } }
fn _1110(it: &whitewater::SystemPlan) { match it { whitewater::SystemPlan { name, nodes, group, hosts, docker, data_dir, keep_data, log_limit_mib, bugs, binary, versions, options, client_options, here, definition, .. } => typed!(name: String, nodes: Vec<faults::Name>, group: Option<String>, hosts: Vec<cluster::remote::Host>, docker: Option<String>, data_dir: Option<PathBuf>, keep_data: bool, log_limit_mib: Option<u64>, bugs: Vec<String>, binary: Option<PathBuf>, versions: Vec<whitewater::plan::VersionPlan>, options: BTreeMap<String, String>, client_options: BTreeMap<String, String>, here: Option<PathBuf>, definition: Option<Arc<systems::definition::Definition>>) } }
fn _1111(it: &whitewater::WorkloadPlan) { match it { whitewater::WorkloadPlan { name, clients, rate_per_s, rate_thousandths, settle_ms, keys, ops_per_key, values, timeout_ms, transactions, mix, .. } => typed!(name: String, clients: u64, rate_per_s: u64, rate_thousandths: u64, settle_ms: u64, keys: u64, ops_per_key: u64, values: String, timeout_ms: u64, transactions: workloads::TransactionOptions, mix: workloads::Mix) } }
fn _1112(it: &whitewater::campaign::CampaignError) { use whitewater::campaign::CampaignError as It; match it { It::Plan { 0: _0, .. } => typed!(_0: whitewater::PlanError), It::Store { 0: _0, .. } => typed!(_0: whitewater::store::StoreError), _ => {} } }
fn _1113(it: &whitewater::campaign::Reach) { match it { whitewater::campaign::Reach { reached, aimed, needs, .. } => typed!(reached: u64, aimed: u64, needs: Option<String>) } }
fn _1114(it: &whitewater::campaign::Summary) { match it { whitewater::campaign::Summary { version, whitewater, began, verdict, reason, exit, unfinished, merged, seed, shard, jobs, runs_asked, undecided_percent, operations, elapsed_ms, cells, against, failures, problems, remarks, untried, runs, .. } => typed!(version: u32, whitewater: String, began: String, verdict: checkers::Verdict, reason: Option<String>, exit: whitewater::Exit, unfinished: bool, merged: u64, seed: u64, shard: Option<whitewater::campaign::Shard>, jobs: u64, runs_asked: u64, undecided_percent: f64, operations: u64, elapsed_ms: u64, cells: Vec<whitewater::campaign::CellSummary>, against: Option<String>, failures: Vec<whitewater::campaign::Failure>, problems: Vec<String>, remarks: Vec<String>, untried: BTreeMap<String, whitewater::campaign::Untried>, runs: Vec<whitewater::campaign::RunSummary>) } }
fn _1115(it: &whitewater::campaign::Untried) { match it { whitewater::campaign::Untried { scenarios, faults, allowed_percent, .. } => typed!(scenarios: BTreeSet<String>, faults: BTreeSet<String>, allowed_percent: Option<u64>) } }
const _: fn(&whitewater::campaign::Campaign<'_>, &whitewater::Interrupt, &mut dyn FnMut(&whitewater::plan::Plan, &whitewater::controller::notice::Notice), &mut dyn FnMut(&whitewater::campaign::RunSummary)) -> Result<whitewater::campaign::Summary, whitewater::campaign::CampaignError> = whitewater::campaign::run;
fn _1117(a0: impl AsRef<Path>, a1: &whitewater::CheckOptions) -> basics::Result<whitewater::Checked> { whitewater::check(a0, a1) }
fn _1118(it: &whitewater::cli::End) { use whitewater::cli::End as It; match it { It::Command { 0: _0, .. } => typed!(_0: whitewater::Exit), It::Stage { 0: _0, .. } => typed!(_0: std::process::ExitCode), _ => {} } }
fn _1119(it: &whitewater::cli::args::CheckArgs) { match it { whitewater::cli::args::CheckArgs { file, certificate, report, verify, output, model, workload, checks, consistency_models, all, format, keys, initial, nil_reads, failed_cas, numbers_by_value, limits, .. } => typed!(file: PathBuf, certificate: Option<PathBuf>, report: Option<PathBuf>, verify: Option<PathBuf>, output: whitewater::cli::args::OutputArgs, model: Option<String>, workload: Option<String>, checks: Vec<String>, consistency_models: Vec<String>, all: bool, format: String, keys: whitewater::cli::args::KeysArg, initial: Option<String>, nil_reads: whitewater::cli::args::NilReadsArg, failed_cas: Option<whitewater::cli::args::FailedCasArg>, numbers_by_value: bool, limits: whitewater::cli::args::LimitArgs) } }
fn _1120(it: &whitewater::cli::args::CheckArgs) { let whitewater::cli::args::CheckArgs { file: _, certificate: _, report: _, verify: _, output: _, model: _, workload: _, checks: _, consistency_models: _, all: _, format: _, keys: _, initial: _, nil_reads: _, failed_cas: _, numbers_by_value: _, limits: _ } = it; }
fn _1121(it: &whitewater::cli::args::ShrinkArgs) { match it { whitewater::cli::args::ShrinkArgs { run, time, times, any, out, programs, jobs, store, output, .. } => typed!(run: PathBuf, time: u64, times: u64, any: bool, out: Option<PathBuf>, programs: _, jobs: whitewater::cli::args::JobsArgs, store: whitewater::cli::args::StoreArgs, output: whitewater::cli::args::OutputArgs) } }
fn _1122(it: &whitewater::cli::args::SpreadArgs) { match it { whitewater::cli::args::SpreadArgs { shard, shards, emit, self_hosted, .. } => typed!(shard: Option<whitewater::campaign::Shard>, shards: Option<u64>, emit: Option<whitewater::cli::args::Engine>, self_hosted: bool) } }
fn _1123(it: &whitewater::cli::args::SummaryArgs) { match it { whitewater::cli::args::SummaryArgs { against, undecided, untried, summary, upload, .. } => typed!(against: Option<String>, undecided: Option<f64>, untried: Option<f64>, summary: Option<PathBuf>, upload: Option<String>) } }
const _: fn(&whitewater::cli::maelstrom::MaelstromArgs) -> whitewater::Exit = whitewater::cli::maelstrom::maelstrom;
use whitewater::client as _;
const _: fn(&whitewater::plan::Plan, &whitewater::RunFolder, &whitewater::Interrupt, &mut dyn FnMut(&whitewater::controller::notice::Notice)) -> whitewater::controller::Conducted = whitewater::controller::conduct;
use whitewater::history as _;
const _: fn(&[whitewater::known::Status], usize) -> whitewater::Exit = whitewater::known::exit;
const _: fn(&whitewater::known::Search<'_>, &whitewater::Interrupt, &mut dyn FnMut(&whitewater::known::Row)) -> basics::Result<Vec<whitewater::known::Row>, whitewater::store::StoreError> = whitewater::known::run;
fn _1130(a0: impl AsRef<Path>, a1: &whitewater::CheckOptions) -> basics::Result<histories::History> { whitewater::load(a0, a1) }
const _: fn() -> std::process::ExitCode = whitewater::main;
use whitewater::model as _;
const _: fn(&whitewater::cli::args::PlanArgs, Option<u64>, u64) -> Result<whitewater::plan::Plan, whitewater::PlanError> = whitewater::plan::make;
const _: fn(&whitewater::plan::Plan, u64) -> Result<whitewater::plan::Plan, whitewater::PlanError> = whitewater::plan::reseed;
const _: fn(&mut whitewater::plan::Plan, &str) -> Result<(), whitewater::PlanError> = whitewater::plan::set_schedule;
const _: fn(&whitewater::plan::Plan, &Path, &whitewater::Interrupt, &mut dyn FnMut(&whitewater::controller::notice::Notice)) -> Result<whitewater::Outcome, whitewater::store::StoreError> = whitewater::run;
fn _1137(a0: impl Into<PathBuf>) { whitewater::set_program(a0) }
fn _1138(it: &whitewater::store::StoreError) { use whitewater::store::StoreError as It; match it { It::Io { action, path, source, .. } => typed!(action: &'static str, path: PathBuf, source: std::io::Error), It::NotARun { 0: _0, .. } => typed!(_0: PathBuf), It::Plan { 0: _0, .. } => typed!(_0: whitewater::PlanError), _ => {} } }
use whitewater::workload as _;
const _: fn(&[whitewater::zoo::Row], usize) -> whitewater::Exit = whitewater::zoo::exit;
const _: fn(&whitewater::zoo::Zoo<'_>, &whitewater::Interrupt, &mut dyn FnMut(&whitewater::zoo::Row)) -> Result<Vec<whitewater::zoo::Row>, whitewater::store::StoreError> = whitewater::zoo::run;
const _: fn(&whitewater::zoo::Zoo<'_>, whitewater::zoo::Method, u64, &whitewater::Interrupt, &mut dyn FnMut(&whitewater::zoo::Row)) -> Result<Vec<whitewater::zoo::Row>, whitewater::store::StoreError> = whitewater::zoo::search;
const _: fn(&Path) -> Result<Vec<whitewater::RunFolder>, whitewater::store::StoreError> = <whitewater::RunFolder>::list;
const _: fn(&Path) -> Result<whitewater::Plan, whitewater::PlanError> = <whitewater::Plan>::read;
const _: fn(&Path) -> Result<whitewater::RunFolder, whitewater::store::StoreError> = <whitewater::RunFolder>::open;
const _: fn(&Path) -> Result<whitewater::plan::Plan, whitewater::PlanError> = <whitewater::plan::Plan>::read;
const _: fn(&Path, &whitewater::plan::Plan) -> Result<whitewater::RunFolder, whitewater::store::StoreError> = <whitewater::RunFolder>::create;
const _: fn(&[&str], u64) -> Result<whitewater::Plan, whitewater::PlanError> = <whitewater::Plan>::from_options;
const _: fn(&[&str], u64) -> Result<whitewater::plan::Plan, whitewater::PlanError> = <whitewater::plan::Plan>::from_options;
const _: fn(&mut whitewater::Plan, &str) -> Result<(), whitewater::PlanError> = <whitewater::Plan>::set_schedule;
const _: fn(&whitewater::Checked) -> String = <whitewater::Checked>::text;
const _: fn(&whitewater::Checked) -> checkers::Verdict = <whitewater::Checked>::verdict;
const _: fn(&whitewater::FaultPlan) -> bool = <whitewater::FaultPlan>::are_asked_for;
const _: fn(&whitewater::Interrupt) -> bool = <whitewater::Interrupt>::asked;
const _: fn(&whitewater::Interrupt, Option<&Path>) = <whitewater::Interrupt>::set_run;
const _: fn(&whitewater::Outcome) -> whitewater::Exit = <whitewater::Outcome>::exit;
const _: fn(&whitewater::Plan) -> Result<(), whitewater::PlanError> = <whitewater::Plan>::validate;
const _: fn(&whitewater::Plan) -> String = <whitewater::Plan>::to_toml;
const _: fn(&whitewater::Plan, u64) -> Result<whitewater::Plan, whitewater::PlanError> = <whitewater::Plan>::reseed;
const _: fn(&whitewater::RunFolder) -> PathBuf = <whitewater::RunFolder>::capture_path;
const _: fn(&whitewater::RunFolder) -> PathBuf = <whitewater::RunFolder>::ledger_path;
const _: fn(&whitewater::RunFolder) -> PathBuf = <whitewater::RunFolder>::messages_path;
const _: fn(&whitewater::RunFolder) -> PathBuf = <whitewater::RunFolder>::plan_path;
const _: fn(&whitewater::RunFolder) -> PathBuf = <whitewater::RunFolder>::report_path;
const _: fn(&whitewater::RunFolder) -> PathBuf = <whitewater::RunFolder>::verdict_path;
const _: fn(&whitewater::RunFolder) -> Result<whitewater::Plan, whitewater::store::StoreError> = <whitewater::RunFolder>::read_plan;
const _: fn(&whitewater::RunFolder) -> Result<whitewater::plan::Plan, whitewater::store::StoreError> = <whitewater::RunFolder>::plan;
const _: fn(&whitewater::RunFolder, &str) -> PathBuf = <whitewater::RunFolder>::node_path;
const _: fn(&whitewater::RunFolder, &str, &[u8]) -> Result<(), whitewater::store::StoreError> = <whitewater::RunFolder>::write;
const _: fn(&whitewater::RunFolder, histories::Encoding) -> PathBuf = <whitewater::RunFolder>::history_path;
const _: fn(&whitewater::RunOutcome) -> Option<String> = <whitewater::RunOutcome>::text;
const _: fn(&whitewater::RunOutcome) -> String = <whitewater::RunOutcome>::name;
const _: fn(&whitewater::RunOutcome) -> String = <whitewater::RunOutcome>::replay_command;
const _: fn(&whitewater::RunOutcome) -> String = <whitewater::RunOutcome>::shown_path;
const _: fn(&whitewater::RunOutcome) -> checkers::Verdict = <whitewater::RunOutcome>::verdict;
const _: fn(&whitewater::RunOutcome) -> whitewater::Exit = <whitewater::RunOutcome>::exit;
const _: fn(&whitewater::SystemPlan) -> Result<Arc<systems::definition::Definition>, whitewater::PlanError> = <whitewater::SystemPlan>::definition;
const _: fn(&whitewater::SystemPlan) -> Result<workloads::clients::options::ClientOptions, whitewater::PlanError> = <whitewater::SystemPlan>::client;
const _: fn(&whitewater::SystemPlan) -> bool = <whitewater::SystemPlan>::is_here;
const _: fn(&whitewater::plan::Plan) -> Result<(), whitewater::PlanError> = <whitewater::plan::Plan>::validate;
const _: fn(&whitewater::plan::Plan, &whitewater::RunFolder) -> whitewater::online::LiveCheck = <whitewater::online::LiveCheck>::start;
const _: fn(&whitewater::plan::SystemPlan) -> Result<Arc<systems::Definition>, whitewater::PlanError> = <whitewater::plan::SystemPlan>::definition;
const _: fn(&whitewater::plan::SystemPlan) -> Result<workloads::clients::ClientOptions, whitewater::PlanError> = <whitewater::plan::SystemPlan>::client;
const _: fn() -> basics::Result<whitewater::known::Table, whitewater::PlanError> = <whitewater::known::Table>::builtin;
const _: fn() -> std::io::Result<whitewater::Interrupt> = <whitewater::Interrupt>::listen;
const _: fn(whitewater::Exit) -> u8 = <whitewater::Exit>::code;
const _: fn(whitewater::Exit, whitewater::Exit) -> whitewater::Exit = <whitewater::Exit>::worse;
const _: fn(whitewater::RunFolder) -> Result<(), whitewater::store::StoreError> = <whitewater::RunFolder>::remove;
const _: for<'s> fn(&'s whitewater::Interrupt) -> &'s checkers::Cancel = <whitewater::Interrupt>::check;
const _: for<'s> fn(&'s whitewater::Plan) -> &'s [faults::scenario::Scene] = <whitewater::Plan>::scenes;
const _: for<'s> fn(&'s whitewater::RunFolder) -> &'s Path = <whitewater::RunFolder>::path;
const _: for<'s> fn(&'s whitewater::RunOutcome) -> Option<&'s str> = <whitewater::RunOutcome>::why_not_made;
const _: for<'s> fn(&'s whitewater::SystemPlan) -> &'s Path = <whitewater::SystemPlan>::here;
const _: for<'s> fn(&'s whitewater::known::Table, &str) -> basics::Result<&'s whitewater::known::Behaviour, whitewater::PlanError> = <whitewater::known::Table>::by_name;
fn _1195(a0: &whitewater::Plan, a1: impl AsRef<Path>) -> basics::Result<whitewater::RunOutcome> { <whitewater::Plan>::run(a0, a1) }
fn _1196(a0: &whitewater::Plan, a1: impl AsRef<Path>, a2: &whitewater::Interrupt) -> basics::Result<whitewater::RunOutcome> { <whitewater::Plan>::run_until(a0, a1, a2) }
fn _1197(it: &'static str) -> impl From<whitewater::known::Expect> { it }
fn _1198(it: basics::Error) -> impl From<whitewater::store::StoreError> { it }
fn _1199(it: std::process::ExitCode) -> impl From<whitewater::Exit> + From<whitewater::cli::End> { it }
fn _1200(it: whitewater::CheckOptions) -> impl Clone + Debug + Default + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + clap::Args + clap::FromArgMatches { it }
fn _1201(it: whitewater::CheckPlan) -> impl Clone + Debug + Default + Eq + From<whitewater::plan::CheckPlan> + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _1202(it: whitewater::Checked) -> impl Debug + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe { it }
fn _1203(it: whitewater::Exit) -> impl Clone + Copy + Debug + Eq + From<basics::ErrorKind> + From<checkers::Verdict> + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _1204(it: whitewater::FaultPlan) -> impl Clone + Debug + Default + Eq + From<whitewater::plan::FaultPlan> + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _1205(it: whitewater::Interrupt) -> impl Clone + Debug + Default + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe { it }
fn _1206(it: whitewater::Judged) -> impl Debug + From<whitewater::judge::Judged> + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe { it }
fn _1207(it: whitewater::Plan) -> impl Clone + Debug + Default + Eq + From<whitewater::plan::Plan> + PartialEq + Send + Sync + Unpin + serde::Serialize { it }
fn _1208(it: whitewater::RecordOptions) -> impl Clone + Debug + Default + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + clap::Args + clap::FromArgMatches { it }
fn _1209(it: whitewater::RunFolder) -> impl Clone + Debug + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe { it }
fn _1210(it: whitewater::RunOutcome) -> impl Debug + Send + Sync + Unpin { it }
fn _1211(it: whitewater::SystemPlan) -> impl Clone + Debug + Default + Eq + From<whitewater::plan::SystemPlan> + PartialEq + Send + Sync + Unpin + serde::Serialize { it }
fn _1212(it: whitewater::WorkloadPlan) -> impl Clone + Debug + Default + Eq + From<whitewater::plan::WorkloadPlan> + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _1213(it: whitewater::campaign::Reach) -> impl Clone + Debug + Default + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _1214(it: whitewater::cli::args::Cli) -> impl Clone + Debug + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + clap::Args + clap::CommandFactory + clap::FromArgMatches + clap::Parser { it }
fn _1215(it: whitewater::cli::args::Command) -> impl Clone + Debug + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + clap::FromArgMatches + clap::Subcommand { it }
fn _1216(it: whitewater::controller::notice::Failure) -> impl Clone + Debug + Eq + From<String> + From<basics::Error> + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize { it }
fn _1217(it: whitewater::judge::Judged) -> impl Clone + Debug + From<whitewater::Judged> + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + basics::Released<Successor = whitewater::Judged, Error = std::convert::Infallible> { it }
fn _1218(it: whitewater::plan::CheckPlan) -> impl Clone + Debug + Default + Eq + From<whitewater::CheckPlan> + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + basics::Released<Successor = whitewater::CheckPlan, Error = std::convert::Infallible> + serde::Serialize { it }
fn _1219(it: whitewater::plan::FaultPlan) -> impl Clone + Debug + Default + Eq + PartialEq + RefUnwindSafe + Send + Sync + TryFrom<whitewater::FaultPlan, Error = basics::TooNew> + Unpin + UnwindSafe + basics::Released<Successor = whitewater::FaultPlan, Error = basics::TooNew> + serde::Serialize { it }
fn _1220(it: whitewater::plan::Plan) -> impl Clone + Debug + Default + Eq + PartialEq + RefUnwindSafe + Send + Sync + TryFrom<whitewater::Plan, Error = basics::TooNew> + Unpin + UnwindSafe + basics::Released<Successor = whitewater::Plan, Error = basics::TooNew> + serde::Serialize { it }
fn _1221(it: whitewater::plan::SystemPlan) -> impl Clone + Debug + Default + Eq + PartialEq + RefUnwindSafe + Send + Sync + TryFrom<whitewater::SystemPlan, Error = basics::TooNew> + Unpin + UnwindSafe + basics::Released<Successor = whitewater::SystemPlan, Error = basics::TooNew> + serde::Serialize { it }
fn _1222(it: whitewater::plan::WorkloadPlan) -> impl Clone + Debug + Default + Eq + From<whitewater::WorkloadPlan> + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + basics::Released<Successor = whitewater::WorkloadPlan, Error = std::convert::Infallible> + serde::Serialize { it }
fn _1223(it: whitewater::violations::Violations) -> impl Clone + Debug + Default + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe { it }
fn _1224<'_derivative_strum>(it: &'static str) -> impl From<&'_derivative_strum whitewater::known::Expect> { it }
fn _1225<'de>(it: whitewater::CheckPlan) -> impl serde::de::Deserialize<'de> where whitewater::CheckPlan: Default { it }
fn _1226<'de>(it: whitewater::Exit) -> impl serde::de::Deserialize<'de> { it }
fn _1227<'de>(it: whitewater::FaultPlan) -> impl serde::de::Deserialize<'de> where whitewater::FaultPlan: Default { it }
fn _1228<'de>(it: whitewater::Plan) -> impl serde::de::Deserialize<'de> where whitewater::Plan: Default { it }
fn _1229<'de>(it: whitewater::SystemPlan) -> impl serde::de::Deserialize<'de> where whitewater::SystemPlan: Default { it }
fn _1230<'de>(it: whitewater::WorkloadPlan) -> impl serde::de::Deserialize<'de> where whitewater::WorkloadPlan: Default { it }
fn _1231<'de>(it: whitewater::campaign::Reach) -> impl serde::de::Deserialize<'de> { it }
fn _1232<'de>(it: whitewater::plan::CheckPlan) -> impl serde::de::Deserialize<'de> { it }
fn _1233<'de>(it: whitewater::plan::FaultPlan) -> impl serde::de::Deserialize<'de> { it }
fn _1234<'de>(it: whitewater::plan::Plan) -> impl serde::de::Deserialize<'de> { it }
fn _1235<'de>(it: whitewater::plan::SystemPlan) -> impl serde::de::Deserialize<'de> { it }
fn _1236<'de>(it: whitewater::plan::WorkloadPlan) -> impl serde::de::Deserialize<'de> { it }
use whitewater::client::Client as _;
fn _1238(it: whitewater::client::Completion) -> workloads::Completion { it }
fn _1239(it: whitewater::workload::Context) -> workloads::Context { it }
use whitewater::workload::Generator as _;
fn _1241(it: whitewater::client::Invocation) -> workloads::Invocation { it }
fn _1242(it: whitewater::client::Outcome) -> workloads::Outcome { it }
fn _1243(it: workloads::kinds::Data) -> workloads::clients::Data { it }
fn _1244(it: whitewater::workload::Data) -> workloads::clients::Data { it }
use workloads::clients::options::Factory as _;
fn _1246(it: &workloads::clients::Login) { use workloads::clients::Login as It; match it { It::Password { user, password, .. } => typed!(user: String, password: String), It::Token { 0: _0, .. } => typed!(_0: String), _ => {} } }
fn _1247(it: &workloads::clients::Login) { use workloads::clients::Login as It; let (It::Password { user: _, password: _ } | It::Token(_) | _) = it; }
fn _1248(it: workloads::clients::protocol::Node) -> workloads::clients::Node { it }
fn _1249(it: whitewater::client::Node) -> workloads::clients::Node { it }
use workloads::clients::none as _;
use workloads::clients::options as _;
fn _1252(it: &workloads::clients::options::Support) { match it { workloads::clients::options::Support { is_over_kv, lacking, .. } => typed!(is_over_kv: bool, lacking: Vec<&'static str>) } }
use workloads::clients::protocol as _;
fn _1254<Me: workloads::clients::protocol::Asker>(it: Me) -> impl Debug + Send + Sync { it }
fn _1255(_: &dyn workloads::clients::protocol::Asker) {  }
fn _1256<'a, Me: workloads::clients::protocol::Asker>() -> fn(&'a Me, std::net::SocketAddr, &'a str) -> workloads::clients::protocol::FirstRow<'a> { <Me as workloads::clients::protocol::Asker>::ask }
fn _1257() { struct Mine<Me>(Me); impl<Me> workloads::clients::protocol::Asker for Mine<Me> where Self: Debug + Send + Sync { fn ask<'a>(self: &'a Self, _: std::net::SocketAddr, _: &'a str) -> workloads::clients::protocol::FirstRow<'a> { panic!() } } }
fn _1258<'a>(it: workloads::clients::protocol::FirstRow<'a>) -> std::pin::Pin<Box<dyn Future<Output = Result<String, basics::Error>> + Send + 'a>> { it }
fn _1259(it: &workloads::clients::protocol::Invalid) { match it { workloads::clients::protocol::Invalid { field, error, .. } => typed!(field: String, error: basics::Error) } }
fn _1260(it: whitewater::client::Invalid) -> workloads::clients::protocol::Invalid { it }
fn _1261<Me: workloads::clients::protocol::Protocol>(it: Me) -> impl std::any::Any + Debug + Send + Sync { it }
fn _1262(_: &dyn workloads::clients::protocol::Protocol) {  }
fn _1263<Me: workloads::clients::protocol::Protocol>() -> fn() -> &'static str where Me: Sized { <Me as workloads::clients::protocol::Protocol>::name }
fn _1264<Me: workloads::clients::protocol::Protocol>() -> fn(&Me, &workloads::kinds::WorkloadKind, &str) -> bool { <Me as workloads::clients::protocol::Protocol>::performs }
fn _1265<Me: workloads::clients::protocol::Protocol>() -> fn(&Me) -> Option<checkers::Consistency> { <Me as workloads::clients::protocol::Protocol>::promise }
fn _1266<Me: workloads::clients::protocol::Protocol>() -> fn(&Me) -> Option<&'static str> { <Me as workloads::clients::protocol::Protocol>::promised_while }
fn _1267<Me: workloads::clients::protocol::Protocol>() -> fn(&Me) -> Result<(), workloads::clients::protocol::Invalid> { <Me as workloads::clients::protocol::Protocol>::validate }
fn _1268<Me: workloads::clients::protocol::Protocol>() -> fn(&Me, &workloads::clients::Login) -> bool { <Me as workloads::clients::protocol::Protocol>::takes }
fn _1269<Me: workloads::clients::protocol::Protocol>() -> fn(&Me, &workloads::clients::tls::Connector, Option<&workloads::clients::Login>) -> Option<Arc<dyn workloads::clients::protocol::Asker>> { <Me as workloads::clients::protocol::Protocol>::asker }
fn _1270<Me: workloads::clients::protocol::Protocol>() -> fn(&Me, workloads::clients::Data) -> Option<workloads::clients::sql::Script> { <Me as workloads::clients::protocol::Protocol>::script }
fn _1271<Me: workloads::clients::protocol::Protocol>() -> for<'s> fn(&'s Me) -> Option<&'s [String]> { <Me as workloads::clients::protocol::Protocol>::command }
fn _1272<Me: workloads::clients::protocol::Protocol>() -> fn(&Me, u32, &workloads::clients::protocol::Setting) -> Box<dyn workloads::Client> { <Me as workloads::clients::protocol::Protocol>::client }
fn _1273() { struct Mine<Me>(Me); impl<Me> workloads::clients::protocol::Protocol for Mine<Me> where Self: std::any::Any + Debug + Send + Sync { fn name() -> &'static str where Self: Sized { panic!() } fn performs(self: &Self, _: &workloads::kinds::WorkloadKind, _: &str) -> bool { panic!() } fn promise(self: &Self) -> Option<checkers::Consistency> { panic!() } fn client(self: &Self, _: u32, _: &workloads::clients::protocol::Setting) -> Box<dyn workloads::Client> { panic!() } } }
use whitewater::client::Protocol as _;
fn _1275(it: &workloads::clients::protocol::Setting) { match it { workloads::clients::protocol::Setting { seed, nodes, workload, timeout_ms, connector, login, complaints, log_folder, .. } => typed!(seed: u64, nodes: Arc<[workloads::clients::Node]>, workload: Arc<str>, timeout_ms: u64, connector: workloads::clients::tls::Connector, login: Option<workloads::clients::Login>, complaints: workloads::clients::Complaints, log_folder: PathBuf) } }
fn _1276(it: whitewater::client::Setting) -> workloads::clients::protocol::Setting { it }
fn _1277<P: workloads::clients::protocol::Protocol + serde::Serialize + serde::de::DeserializeOwned>() -> fn() -> basics::Result<()> { workloads::clients::register::<P> }
fn _1278<P: workloads::clients::protocol::Protocol + serde::Serialize + serde::de::DeserializeOwned>() -> fn() -> basics::Result<()> { whitewater::client::register::<P> }
use workloads::clients::tls as _;
fn _1280(it: &workloads::clients::tls::Authority) { match it { workloads::clients::tls::Authority { own, .. } => typed!(own: workloads::clients::tls::Identity) } }
fn _1281(it: &workloads::clients::tls::Identity) { match it { workloads::clients::tls::Identity { certificate, key, .. } => typed!(certificate: String, key: String) } }
fn _1282(it: &workloads::clients::tls::Trust) { match it { workloads::clients::tls::Trust { authority, identity, names, ports, .. } => typed!(authority: Option<String>, identity: Option<workloads::clients::tls::Identity>, names: BTreeMap<std::net::IpAddr, String>, ports: Option<BTreeSet<u16>>) } }
use workloads::foreign as _;
const _: &[workloads::foreign::Row] = workloads::foreign::ALL;
numbered!(workloads::foreign::Habit: FinalReads = 0, ErrorsObserve = 1, ZeroIsMissing = 2, OwnStart = 3, AnyoneReleases = 4);
fn _1286(it: &workloads::foreign::Habit) { use workloads::foreign::Habit as It; let (It::FinalReads | It::ErrorsObserve | It::ZeroIsMissing | It::OwnStart | It::AnyoneReleases | _) = it; }
fn _1287(it: &workloads::foreign::Row) { match it { workloads::foreign::Row { tool, names, operations, shape, is_usual, signs, model, checks, live, habit, .. } => typed!(tool: workloads::foreign::Tool, names: &'static [&'static str], operations: &'static [&'static str], shape: workloads::foreign::Shape, is_usual: bool, signs: &'static [&'static str], model: Option<checkers::models::ModelKind>, checks: &'static [checkers::analyses::Analysis], live: &'static [checkers::analyses::Analysis], habit: Option<workloads::foreign::Habit>) } }
fn _1288(it: &workloads::foreign::Shape) { use workloads::foreign::Shape as It; match it { It::Plain => {}, It::Lists => {}, It::Numbers => {}, It::Steps { 0: _0, .. } => typed!(_0: &'static [&'static str]), _ => {} } }
fn _1289(it: &workloads::foreign::Shape) { use workloads::foreign::Shape as It; let (It::Plain | It::Lists | It::Numbers | It::Steps(_) | _) = it; }
numbered!(workloads::foreign::Tool: Maelstrom = 0, Jepsen = 1);
fn _1291(it: &workloads::foreign::Tool) { use workloads::foreign::Tool as It; let (It::Maelstrom | It::Jepsen | _) = it; }
const _: fn(&str) -> Option<&'static workloads::foreign::Row> = workloads::foreign::find;
const _: fn(&str) -> &'static workloads::foreign::Row = workloads::foreign::of_maelstrom;
const fn _1294(a0: &str) -> &'static workloads::foreign::Row { workloads::foreign::of_maelstrom(a0) }
use workloads::kinds as _;
const _: &&[&workloads::kinds::WorkloadKind] = &workloads::kinds::BUILT_IN;
fn _1297(it: whitewater::workload::Draw) -> workloads::kinds::Draw { it }
fn _1298(it: &workloads::kinds::Draws) { use workloads::kinds::Draws as It; match it { It::ByWeight { weights, argument, has_keys, .. } => typed!(weights: &'static [(&'static str, u64)], argument: fn(&str, &mut workloads::kinds::Draw) -> histories::Value, has_keys: bool), It::Generator { operations, new, .. } => typed!(operations: &'static [&'static str], new: fn(u64, &workloads::Context) -> Box<dyn workloads::Generator>), It::Mixed { 0: _0, .. } => typed!(_0: _), It::Transactions { write, .. } => typed!(write: &'static str), _ => {} } }
fn _1299(it: &workloads::kinds::Draws) { use workloads::kinds::Draws as It; let (It::ByWeight { weights: _, argument: _, has_keys: _ } | It::Generator { operations: _, new: _ } | It::Mixed(_) | It::Transactions { write: _ } | _) = it; }
fn _1300(it: whitewater::workload::Draws) -> workloads::kinds::Draws { it }
const _: &workloads::kinds::WorkloadKind = &workloads::kinds::LIST_APPEND;
const _: &workloads::kinds::WorkloadKind = &workloads::kinds::REGISTER;
const _: &workloads::kinds::WorkloadKind = &workloads::kinds::RW_REGISTER;
fn _1304(it: &workloads::kinds::Reads) { use workloads::kinds::Reads as It; match it { It::Never => {}, It::Pure { 0: _0, .. } => typed!(_0: &'static str), It::From { 0: _0, 1: _1, .. } => typed!(_0: &'static str, _1: i64), It::Draining { 0: _0, .. } => typed!(_0: &'static str), It::InTransactions => {}, _ => {} } }
fn _1305(it: &workloads::kinds::Reads) { use workloads::kinds::Reads as It; let (It::Never | It::Pure(_) | It::From(_, _) | It::Draining(_) | It::InTransactions | _) = it; }
fn _1306(it: whitewater::workload::Reads) -> workloads::kinds::Reads { it }
fn _1307(it: &workloads::kinds::WorkloadKind) { match it { workloads::kinds::WorkloadKind { name, draws, optional, reads, model, checks, initial, data, keys, ops_per_key, .. } => typed!(name: &'static str, draws: workloads::kinds::Draws, optional: &'static [&'static str], reads: workloads::kinds::Reads, model: Option<checkers::models::ModelKind>, checks: &'static [checkers::analyses::Analysis], initial: fn() -> Option<histories::Value>, data: Option<workloads::clients::Data>, keys: u64, ops_per_key: u64) } }
fn _1308(it: whitewater::workload::WorkloadKind) -> workloads::kinds::WorkloadKind { it }
const _: fn() -> Vec<&'static workloads::kinds::WorkloadKind> = workloads::kinds::all;
const _: fn(&str) -> Option<&'static workloads::kinds::WorkloadKind> = workloads::kinds::find;
const _: fn(&str) -> basics::Result<&'static workloads::kinds::WorkloadKind> = workloads::kinds::named;
const _: fn() -> Vec<&'static str> = workloads::kinds::names;
const _: fn(workloads::kinds::WorkloadKind) -> basics::Result<()> = workloads::kinds::register;
const _: fn(workloads::kinds::WorkloadKind) -> basics::Result<()> = whitewater::workload::register;
async fn _1315(a0: &workloads::clients::program::Probers, a1: &workloads::clients::program::ProgramOptions, a2: &str, a3: &[String], a4: u64) -> basics::Result<String> { <workloads::clients::program::Probers>::ask(a0, a1, a2, a3, a4).await }
async fn _1316(a0: &workloads::clients::tls::Connector, a1: std::net::SocketAddr) -> basics::Result<workloads::clients::tls::Link> { <workloads::clients::tls::Connector>::connect(a0, a1).await }
const _: fn(&'static str, workloads::kinds::Draws, workloads::kinds::Reads, Option<checkers::models::ModelKind>, &'static [checkers::analyses::Analysis]) -> workloads::kinds::WorkloadKind = <workloads::kinds::WorkloadKind>::new;
const _: fn(&mut workloads::kinds::Draw) -> i64 = <workloads::kinds::Draw>::unique;
const _: fn(&mut workloads::kinds::Draw, u64) -> u64 = <workloads::kinds::Draw>::below;
const _: fn(&workloads::clients::options::ClientOptions) -> &'static str = <workloads::clients::options::ClientOptions>::name;
const _: fn(&workloads::clients::options::ClientOptions, &str) -> Option<workloads::clients::sql::Script> = <workloads::clients::options::ClientOptions>::script;
const _: fn(&workloads::clients::options::ClientOptions, &workloads::kinds::WorkloadKind) -> Option<workloads::clients::options::Support> = <workloads::clients::options::ClientOptions>::support;
const _: fn(&workloads::clients::options::ClientOptions, workloads::clients::protocol::Setting) -> basics::Result<Box<dyn workloads::clients::Factory>> = <workloads::clients::options::ClientOptions>::clients;
const _: fn(&workloads::clients::program::Probers) -> workloads::clients::Complaints = <workloads::clients::program::Probers>::complaints;
const _: fn(&workloads::clients::protocol::Setting) -> workloads::clients::Data = <workloads::clients::protocol::Setting>::data;
const _: fn(&workloads::clients::tls::Authority, &str, Vec<String>) -> basics::Result<workloads::clients::tls::Identity> = <workloads::clients::tls::Authority>::issue;
const _: fn(&workloads::clients::tls::Connector, std::net::SocketAddr) -> bool = <workloads::clients::tls::Connector>::is_secure;
const _: fn(&workloads::foreign::Row) -> &'static [&'static str] = <workloads::foreign::Row>::live_names;
const _: fn(&workloads::foreign::Row) -> bool = <workloads::foreign::Row>::is_judged;
const _: fn(&workloads::kinds::Draw) -> u32 = <workloads::kinds::Draw>::client;
const _: fn() -> basics::Result<workloads::clients::tls::Authority> = <workloads::clients::tls::Authority>::generate;
const _: fn(String, String) -> workloads::clients::tls::Identity = <workloads::clients::tls::Identity>::new;
const _: fn(u64, Arc<[workloads::clients::Node]>, &str, u64, PathBuf) -> workloads::clients::protocol::Setting = <workloads::clients::protocol::Setting>::new;
const _: fn(workloads::clients::protocol::Setting) -> workloads::clients::program::Probers = <workloads::clients::program::Probers>::new;
const _: fn(workloads::clients::tls::Connector) -> workloads::clients::http::Line = <workloads::clients::http::Line>::new;
const _: fn(workloads::clients::tls::Identity) -> workloads::clients::tls::Authority = <workloads::clients::tls::Authority>::restore;
const _: fn(workloads::clients::tls::Trust) -> basics::Result<workloads::clients::tls::Connector> = <workloads::clients::tls::Connector>::new;
const fn _1338(a0: &'static str, a1: workloads::kinds::Draws, a2: workloads::kinds::Reads, a3: Option<checkers::models::ModelKind>, a4: &'static [checkers::analyses::Analysis]) -> workloads::kinds::WorkloadKind { <workloads::kinds::WorkloadKind>::new(a0, a1, a2, a3, a4) }
fn _1339(a0: &str, a1: impl Display) -> workloads::clients::protocol::Invalid { <workloads::clients::protocol::Invalid>::new(a0, a1) }
fn _1340(a0: &workloads::kinds::WorkloadKind) -> impl Iterator<Item = &'static str> { <workloads::kinds::WorkloadKind>::required(a0) }
fn _1341(a0: workloads::clients::protocol::Invalid, a1: impl Display) -> workloads::clients::protocol::Invalid { <workloads::clients::protocol::Invalid>::with_hint(a0, a1) }
fn _1342(it: &'static str) -> impl From<workloads::clients::Data> { it }
fn _1343(it: (workloads::clients::tls::Connector, workloads::clients::mysql::MysqlOptions)) -> impl workloads::clients::protocol::Asker { it }
fn _1344(it: (workloads::clients::tls::Connector, workloads::clients::postgres::PostgresOptions)) -> impl workloads::clients::protocol::Asker { it }
fn _1345(it: workloads::ByWeight) -> impl Debug + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe { it }
fn _1346(it: workloads::Kv) -> impl Debug + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe { it }
fn _1347(it: workloads::Locks) -> impl Debug + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe { it }
fn _1348(it: workloads::Register) -> impl Debug + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe { it }
fn _1349(it: workloads::Transactions) -> impl Debug + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe { it }
fn _1350(it: workloads::Watch) -> impl Debug + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe { it }
fn _1351(it: workloads::clients::ClientOptions) -> impl Clone + Debug + Eq + PartialEq + RefUnwindSafe + Send + Sync + TryFrom<workloads::clients::options::ClientOptions, Error = basics::TooNew> + Unpin + UnwindSafe + basics::Released<Successor = workloads::clients::options::ClientOptions, Error = basics::TooNew> + serde::Serialize { it }
fn _1352(it: workloads::clients::Data) -> impl Clone + Copy + Debug + Default + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + std::str::FromStr<Err = workloads::clients::UnservedWorkload> + strum::VariantArray { it }
fn _1353(it: workloads::clients::Login) -> impl Clone + Debug + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe { it }
fn _1354(it: workloads::clients::Setting) -> impl Clone + Debug + From<workloads::clients::protocol::Setting> + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + basics::Released<Successor = workloads::clients::protocol::Setting, Error = std::convert::Infallible> { it }
fn _1355(it: workloads::clients::etcd::EtcdOptions) -> impl Clone + Debug + Default + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize + workloads::clients::protocol::Protocol { it }
fn _1356(it: workloads::clients::http::HttpOptions) -> impl Clone + Debug + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize + workloads::clients::protocol::Protocol { it }
fn _1357(it: workloads::clients::mysql::MysqlOptions) -> impl Clone + Debug + Default + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize + workloads::clients::protocol::Protocol { it }
fn _1358(it: workloads::clients::none::NoClient) -> impl Clone + Debug + Default + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize + workloads::Client + workloads::clients::protocol::Protocol { it }
fn _1359(it: workloads::clients::options::ClientOptions) -> impl Clone + Debug + Eq + From<workloads::clients::ClientOptions> + PartialEq + Send + Sync + Unpin + serde::Serialize + std::ops::Deref<Target = dyn workloads::clients::protocol::Protocol> { it }
fn _1360(it: workloads::clients::options::Support) -> impl Clone + Debug + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe { it }
fn _1361(it: workloads::clients::postgres::PostgresOptions) -> impl Clone + Debug + Default + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize + workloads::clients::protocol::Protocol { it }
fn _1362(it: workloads::clients::program::Probers) -> impl Debug + Drop + Send + Sync + Unpin { it }
fn _1363(it: workloads::clients::program::ProgramOptions) -> impl Clone + Debug + Default + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize + workloads::clients::protocol::Protocol { it }
fn _1364(it: workloads::clients::protocol::Invalid) -> impl Clone + Debug + Send + Sync + Unpin { it }
fn _1365(it: workloads::clients::protocol::Setting) -> impl Clone + Debug + From<workloads::clients::Setting> + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe { it }
fn _1366(it: workloads::clients::raft_kv::RaftKvOptions) -> impl Clone + Debug + Default + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize + workloads::clients::protocol::Protocol { it }
fn _1367(it: workloads::clients::redis::RedisOptions) -> impl Clone + Debug + Default + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize + workloads::clients::protocol::Protocol { it }
fn _1368(it: workloads::clients::tls::Authority) -> impl Clone + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe { it }
fn _1369(it: workloads::clients::tls::Connector) -> impl Clone + Debug + Default + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe { it }
fn _1370(it: workloads::clients::tls::Identity) -> impl Clone + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe { it }
fn _1371(it: workloads::clients::tls::Link) -> impl Debug + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + tokio::io::AsyncRead + tokio::io::AsyncWrite { it }
fn _1372(it: workloads::clients::tls::Trust) -> impl Clone + Default { it }
fn _1373(it: workloads::clients::zookeeper::ZookeeperOptions) -> impl Clone + Debug + Default + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe + serde::Serialize + workloads::clients::protocol::Protocol { it }
fn _1374(it: workloads::foreign::Habit) -> impl Clone + Copy + Debug + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe { it }
fn _1375(it: workloads::foreign::Row) -> impl Debug + Display + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe { it }
fn _1376(it: workloads::foreign::Shape) -> impl Clone + Copy + Debug + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe { it }
fn _1377(it: workloads::foreign::Tool) -> impl Clone + Copy + Debug + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe { it }
fn _1378(it: workloads::kinds::Draw) -> impl Debug + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe { it }
fn _1379(it: workloads::kinds::Draws) -> impl Clone + Copy + Debug + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe { it }
fn _1380(it: workloads::kinds::Reads) -> impl Clone + Copy + Debug + Eq + PartialEq + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe { it }
fn _1381(it: workloads::kinds::WorkloadKind) -> impl Clone + Copy + Debug + RefUnwindSafe + Send + Sync + Unpin + UnwindSafe { it }
fn _1382<'_derivative_strum>(it: &'static str) -> impl From<&'_derivative_strum workloads::clients::Data> { it }
fn _1383<'de>(it: workloads::clients::none::NoClient) -> impl serde::de::Deserialize<'de> { it }
fn _1384<'de>(it: workloads::clients::options::ClientOptions) -> impl serde::de::Deserialize<'de> { it }
fn _1385<P: workloads::clients::protocol::Protocol + serde::Serialize>() -> fn(P) -> workloads::clients::options::ClientOptions { <workloads::clients::options::ClientOptions>::new::<P> }
fn _1386<P: workloads::clients::protocol::Protocol>() -> for<'s> fn(&'s workloads::clients::options::ClientOptions) -> Option<&'s P> { <workloads::clients::options::ClientOptions>::of::<P> }
