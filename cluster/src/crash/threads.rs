//! Reads the stacks of all threads, as Go, the JVM, Python and gdb print them.

use super::formats::{GDB, GO, JVM, PYTHON_FAULT, Pattern, Stack, pattern};

/// What a thread is doing, the most suspicious first.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Activity {
    /// It waits for a lock, or to send into a full channel.
    Blocked,
    /// It waits for another thread in some other way, or its runtime does not say what it does.
    Waiting,
    /// It computes, sleeps, or waits for the network.
    Other,
}

/// A thread that is in the program's own code.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct Thread {
    /// What it is doing.
    pub activity: Activity,
    /// The frames that are not the runtime's, innermost first.
    pub frames: Vec<String>,
}

/// The first line of a thread in each format. The frames follow up to an empty line.
static FORMATS: [(Pattern, &Stack); 4] = [
    (pattern(r"^goroutine \d+ .*\].*:$"), &GO),
    (pattern(r#"^".*" .*\btid=0x"#), &JVM),
    (
        pattern(r"^(?:Current thread|Thread) 0x\w+ .*\(most recent call first\):$"),
        &PYTHON_FAULT,
    ),
    (pattern(r"^Thread \d+ \(.*\):$"), &GDB),
];
/// What gdb prints after the name of a Rust crate that has no debugging information. Each build has another.
static CRATE_HASH: Pattern = pattern(r"\[[0-9a-f]{8,16}\]::");
static BLOCKED: Pattern = pattern(
    r"\A.*\[(?:chan send|sync\.(?:RW)?Mutex|semacquire)|State: BLOCKED|\.locks\.Reentrant\S*Lock\.lock|pthread_(?:mutex_|rwlock_(?:rd|wr))lock|lock_contended|lock_slow",
);
static OTHER: Pattern = pattern(
    r#"\A.*\[(?:IO wait|sleep|runn|syscall)|State: RUNNABLE|\(sleeping\)|\A.*\n.*/(?:selectors|socket|ssl)\.py"|\A.*\n#0 .*(?:poll|select|sleep|accept|recv|read)"#,
);

/// Turns gdb's `raft_kv[4b2290f3762b1ee]::run` into `raft_kv::run`.
pub fn without_crate_hashes(stack: &str) -> String {
    CRATE_HASH.replaced(stack, "::")
}

/// Returns the threads in a dump, which may lie between other lines of a log. Leaves out those of
/// the runtime, which have no frame of the program.
pub fn in_dump(dump: &str) -> Vec<Thread> {
    let dump = without_crate_hashes(dump);
    let of_format = |(heading, stack): &(Pattern, &Stack)| {
        let headings = heading.regex().find_iter(dump.as_bytes());
        Vec::from_iter(headings.filter_map(|found| {
            let text = dump.get(found.start()..)?.split("\n\n").next()?;
            let text = text.split("\ncreated by ").next()?;
            let activity = match text {
                _ if BLOCKED.is_in(text) => Activity::Blocked,
                _ if OTHER.is_in(text) => Activity::Other,
                _ => Activity::Waiting,
            };
            let frames = stack.own_frames(text);
            (!frames.is_empty()).then_some(Thread { activity, frames })
        }))
    };
    FORMATS.iter().flat_map(of_format).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    const DUMPS: &str = r#"n1 applied an entry
goroutine 2 gp=0xc000002e00 m=nil [force gc (idle)]:
runtime.gopark(0x0?, 0x0?)
	/usr/local/go/src/runtime/proc.go:460 +0xce fp=0xc00006cfa8 sp=0xc00006cf88 pc=0x47c2ee
created by main.start in goroutine 1
	/src/main.go:3 +0x1a

goroutine 9 gp=0xc000003dc0 m=nil [sync.Mutex.Lock, 2 minutes]:
sync.(*Mutex).Lock(...)
	/usr/local/go/src/sync/mutex.go:46
main.(*Log).apply(0xc00009e028)
	/src/log.go:5 +0x25 fp=0xc00006cfa8 sp=0xc00006cf88 pc=0x47c2ee
main.serve()
	/src/main.go:9 +0x25

goroutine 12 [chan receive] {shard: "3", task: apply}:
main.next()
	/src/log.go:8 +0x25

"applier" #21 daemon prio=5 os_prio=0 tid=0x00007f3c nid=0x2a waiting on condition  [0x00007f3b]
   java.lang.Thread.State: WAITING (parking)
	at jdk.internal.misc.Unsafe.park(java.base@17.0.15/Native Method)
	at kv.Log.take(Log.java:7)
	at java.lang.Thread.run(java.base@17.0.15/Thread.java:840)

Thread 0x00007f1d (most recent call first):
  File "/usr/lib/python3.11/selectors.py", line 415 in select
  File "/src/server.py", line 30 in <module>

Thread 2 (Thread 0x7f5e (LWP 9) "store"):
#0  futex_wait (private=0, expected=2) at ../sysdeps/nptl/futex-internal.h:146
#1  0x00007f5e in ___pthread_mutex_lock (mutex=0x55d0 <second>) at ./nptl/pthread_mutex_lock.c:93
#2  0x000055d0 in commit (unused=0x0) at store.c:12
#3  0x000055d0 in kv::apply::h0123456789abcdef ()
#4  0x00007f5e in ?? () from /lib/x86_64-linux-gnu/libc.so.6

Thread 3 (Thread 0x7f5f (LWP 10) "kv"):
#0  std::sys::sync::mutex::futex::Mutex::lock_contended () at library/std/src/sys/sync/mutex/futex.rs:61
#1  0x000055d0 in <std[487760b4f280168c]::sync::poison::mutex::Mutex<u8>>::lock ()
#2  0x000055d0 in <kv[39f9d258337dbfc]::Log>::take ()
#3  0x000055d0 in std[487760b4f280168c]::thread::lifecycle::spawn_unchecked::<kv[39f9d258337dbfc]::main::{closure#0}, ()>::{closure#1} ()
#4  0x000055d0 in <<std[487760b4f280168c]::sys::thread::unix::Thread>::new::thread_start> ()
"#;

    #[test]
    fn each_format_gives_the_programs_own_frames() {
        let threads = in_dump(DUMPS).into_iter();
        let found =
            threads.map(|thread| format!("{:?}: {}", thread.activity, thread.frames.join(", ")));
        assert_eq!(
            Vec::from_iter(found),
            [
                "Blocked: main.(*Log).apply (log.go:5), main.serve (main.go:9)",
                "Waiting: main.next (log.go:8)",
                "Waiting: kv.Log.take (Log.java:7)",
                "Other: <module> (server.py:30)",
                "Blocked: commit (store.c:12), kv::apply",
                "Blocked: <kv::Log>::take",
            ]
        );
    }
}
