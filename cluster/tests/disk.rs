//! Tests disk faults with real processes. Each test runs as the controller of a sandbox.

mod node;

use std::collections::BTreeSet;
use std::fs;
use std::process::ExitCode;

use cluster::{ClusterOptions, Sandbox};
use faults::target::{DiskModel, FileAccess, FileOperation, Harm, Reordering, Trap};
use faults::{Crash, Damage, DiskRule, Spot, Target};
use histories::Value;

use self::node::Node;
use crate::support::{Test, args, eventually, gone, succeed};

macro_rules! tests {
    ($($name:ident),* $(,)?) => {
        pub(crate) const TESTS: &[Test] = &[$((stringify!($name), || in_sandbox(stringify!($name)))),*];

        /// Runs a test as the controller of a sandbox.
        pub(crate) fn run(name: &str) -> ExitCode {
            match name {
                $(stringify!($name) => succeed($name),)*
                _ => panic!("there is no test {name}"),
            }
        }
    };
}

tests![
    file_operations_behave_as_on_a_real_disk,
    a_kill_loses_nothing,
    a_power_loss_drops_unsynced_data,
    names_are_durable_after_a_directory_fsync,
    ext4_commits_a_replaced_file_with_its_data,
    a_crash_hits_the_chosen_operation,
    a_synchronous_write_can_overtake_an_earlier_one,
    each_kind_in_the_census_can_be_crashed_at,
    files_are_cut_deleted_and_restored,
    a_torn_write_keeps_a_prefix,
    a_torn_new_file_may_keep_its_name,
    a_sync_of_the_disk_makes_everything_durable,
    a_sync_of_the_disk_meets_the_faults_of_an_fsync,
    an_unnamed_file_lasts_once_it_and_its_link_are_synced,
    refused_calls_are_recorded,
    matching_operations_fail_until_healed,
    a_later_fsync_repairs_only_pages_that_changed_again,
    a_failed_fsync_does_not_strand_direct_writes,
    a_direct_read_does_not_see_stranded_writes,
    a_mapped_write_outlasts_a_failed_writeback,
    a_full_disk_rejects_growth,
    an_fsync_can_be_slow_or_hang,
    an_fsync_can_lie,
    bit_flips_reach_the_page_cache,
    mapped_writes_are_durable_after_msync,
    the_real_folder_matches_the_nodes_view,
    an_armed_power_loss_waits_for_unsynced_data,
];

fn in_sandbox(name: &str) {
    let child = Sandbox::new(args(&["disk", name])).enter().unwrap();
    let status = child.wait();
    assert!(status.success(), "{name} ended with {status}");
}

fn number(evidence: &Value, name: &str) -> i64 {
    evidence.get(name).unwrap().as_int().unwrap()
}

fn file_operations_behave_as_on_a_real_disk() {
    let node = Node::new();
    let shell = &node.shell;
    shell.all(&[
        "make a",
        "append a one",
        "append a two",
        "mkdir d",
        "link a d/b",
    ]);
    shell.all(&[
        "symlink d/b s",
        "chmod a 640",
        "sync a",
        "datasync d/b",
        "sync .",
    ]);
    for (command, answer) in [
        ("read a", "onetwo"),
        ("read s", "onetwo"),
        ("list .", "a d s"),
        ("list d", "b"),
        ("target s", "d/b"),
        ("make a", "EEXIST"),
        ("rmdir d", "ENOTEMPTY"),
        ("remove d", "EISDIR"),
        ("read none", "ENOENT"),
        ("lock a", "EAGAIN"),
        ("attribute a", "EOPNOTSUPP"),
        ("rename-new a s", "EEXIST"),
        ("exchange a s", "EINVAL"),
        ("rename d d/x", "EINVAL"),
        ("mkdir e", ""),
        ("rename d e", ""),
        ("list .", "a e s"),
        ("rename-new a c", ""),
        ("write c 1 NE", ""),
        ("read e/b", "oNEtwo"),
        ("cut c 2", ""),
        ("write c 4 x", ""),
        ("read e/b", "oN\0\0x"),
        ("allocate f 70000", ""),
    ] {
        assert_eq!(shell.ask(command), answer, "{command}");
    }
    let user = nix::unistd::geteuid();
    assert_eq!(
        shell.ask("stat c"),
        format!("100640 links 2 user {user} size 5")
    );
    assert_eq!(
        shell.ask("stat f"),
        format!("100644 links 1 user {user} size 70000")
    );
    if shell.ask("chown c 1234").is_empty() {
        assert_eq!(shell.ask("stat c"), "100640 links 2 user 1234 size 5");
    }
    // A file outlives its name while it is open.
    shell.all(&["make t", "open t", "say t hidden", "remove t", "say t !"]);
    assert_eq!(shell.ask("read-open t"), "hidden!");
    assert_eq!(shell.ask("links-open t"), "0");
    assert_eq!(shell.ask("list ."), "c e f s");
    // Larger than one request and than one page.
    shell.all(&["fill big 3000000", "close t", "remove f"]);
    assert_eq!(shell.ask("read big").len(), 3_000_000);
}

fn a_kill_loses_nothing() {
    let node = Node::new();
    node.shell
        .all(&["append log kept", "mkdir d", "rename log d/log"]);
    node.cluster().kill("n1").unwrap();
    node.restart();
    assert_eq!(node.shell.ask("read d/log"), "kept");
    // The data is still not durable. It survived the kill only in the simulated page cache.
    node.lose_power();
    assert_eq!(node.shell.ask("list ."), "");
}

fn a_power_loss_drops_unsynced_data() {
    let node = Node::new();
    let shell = &node.shell;
    shell.all(&["append log one", "append b b", "sync log", "sync ."]);
    shell.all(&[
        "append log two",
        "write log 0 XX",
        "cut b 0",
        "append fresh f",
    ]);
    assert_eq!(shell.ask("read log"), "XXetwo");
    let evidence = node.lose_power();
    assert_eq!(number(&evidence, "lost_bytes"), 3 + 2 + 1 + 1);
    assert_eq!(number(&evidence, "lost_names"), 1);
    assert_eq!(gone(&evidence).len(), 1);
    let files = evidence.get("files").unwrap();
    assert_eq!(number(files, "log"), 5);
    assert_eq!(shell.ask("read log"), "one");
    // Its name was durable, but its content was not.
    assert_eq!(shell.ask("read b"), "");
    assert_eq!(shell.ask("list ."), "b log");
    // Synchronous writes are durable without an fsync.
    shell.all(&["append log two dsync", "append log three"]);
    node.lose_power();
    assert_eq!(shell.ask("read log"), "onetwo");
    // Nothing is left to lose. A dead node can still lose its unsynced writes.
    assert_eq!(number(&node.lose_power(), "lost_bytes"), 0);
    shell.all(&["append log four"]);
    node.cluster().kill("n1").unwrap();
    let evidence = node.lose_power();
    assert_eq!(
        (number(&evidence, "lost_bytes"), gone(&evidence)),
        (4, vec![])
    );
    assert_eq!(shell.ask("read log"), "onetwo");
}

fn names_are_durable_after_a_directory_fsync() {
    let node = Node::new();
    let shell = &node.shell;
    shell.all(&[
        "append log old",
        "append gone x",
        "mkdir d",
        "sync log",
        "sync .",
    ]);
    // The usual way to replace a file, without the final directory sync.
    shell.all(&[
        "append log.new new",
        "sync log.new",
        "rename log.new log",
        "remove gone",
    ]);
    shell.all(&["make d/x", "sync d"]);
    assert_eq!(shell.ask("list ."), "d log");
    let evidence = node.lose_power();
    assert_eq!(number(&evidence, "lost_names"), 3);
    assert_eq!(shell.ask("list ."), "d gone log");
    assert_eq!(shell.ask("list d"), "x");
    assert_eq!(shell.ask("read log"), "old");
    // Now with the directory sync.
    shell.all(&[
        "append log.new new",
        "sync log.new",
        "rename log.new log",
        "sync .",
    ]);
    node.lose_power();
    assert_eq!(shell.ask("read log"), "new");
    // Rename without syncing the content.
    shell.all(&["append log.new newer", "rename log.new log", "sync ."]);
    node.lose_power();
    assert_eq!(shell.ask("read log"), "");
    // A moved file is always in one of the two folders, whichever is synced.
    shell.all(&["mkdir e", "rename log e/log", "sync d", "sync e"]);
    node.lose_power();
    assert_eq!(shell.ask("list ."), "d e gone");
    assert_eq!(shell.ask("list e"), "log");
}

fn crash(operation: FileOperation, path: &str, nth: u64, after: bool, crash: Crash) -> DiskRule {
    DiskRule::Trap(Trap::new(
        FileAccess::new(operation, path),
        nth,
        after,
        crash,
    ))
}

fn a_synchronous_write_can_overtake_an_earlier_one() {
    let node = Node::new();
    let shell = &node.shell;
    // Only an fsync that the node calls makes the first page durable.
    for (fault, sync, first_byte) in [(1, "sync .", "x"), (2, "datasync log", "y")] {
        shell.all(&["fill log 8192", "write log 0 x", "sync log", "sync ."]);
        shell.all(&["write log 0 y", "append log end dsync", sync]);
        let mut trap = Trap::new("mkdir *".parse().unwrap(), 1, false, Crash::PowerLoss);
        trap.reorder = Some(Reordering::AllButOne);
        node.impose(fault, DiskRule::Trap(trap));
        node.crash_on("mkdir d");
        let evidence = node.lift(fault);
        node.restart();
        let log = shell.ask("read log");
        assert!(
            log.starts_with(first_byte) && log.ends_with("end"),
            "{sync}"
        );
        let reordered = evidence.get("crash").unwrap().get("reordered");
        assert_eq!(reordered.is_some(), first_byte == "x");
    }
}

fn ext4_commits_a_replaced_file_with_its_data() {
    let mut options = ClusterOptions::default();
    options.disk_model = DiskModel::Ext4;
    let node = Node::with(options);
    let shell = &node.shell;
    shell.all(&["append a old", "append b old", "sync"]);
    shell.all(&["append next new", "rename next a", "rewrite b new"]);
    shell.all(&["append c new", "sync ."]);
    node.lose_power();
    let found = ["a", "b", "c"].map(|name| shell.ask(&format!("read {name}")));
    assert_eq!(found, ["new", "new", ""]);
}

fn a_crash_hits_the_chosen_operation() {
    let node = Node::new();
    let shell = &node.shell;
    shell.all(&["append log old", "sync log", "sync ."]);

    node.impose(
        1,
        crash(FileOperation::Rename, "log", 1, true, Crash::PowerLoss),
    );
    shell.all(&["append log.new new", "sync log.new", "rename log.new other"]);
    node.crash_on("rename other log");
    let evidence = node.lift(1);
    node.restart();
    assert_eq!(number(&evidence, "hits"), 1);
    assert_eq!(number(evidence.get("crash").unwrap(), "lost_names"), 3);
    assert_eq!(shell.ask("list ."), "log");

    node.impose(2, crash(FileOperation::Write, "l?g", 2, false, Crash::Kill));
    shell.all(&["append log 1"]);
    node.crash_on("append log 2");
    node.restart();
    assert_eq!(number(&node.lift(2), "hits"), 1);
    assert_eq!(shell.ask("read log"), "old1");

    node.impose(3, crash(FileOperation::Write, "log", 1, true, Crash::Kill));
    node.crash_on("append log 2");
    node.restart();
    assert_eq!(shell.ask("read log"), "old12");
    node.lift(3);

    for (fault, after, expected) in [(4, false, "old"), (5, true, "old12")] {
        node.impose(
            fault,
            crash(FileOperation::Fsync, "log", 1, after, Crash::PowerLoss),
        );
        if fault == 5 {
            shell.all(&["append log 12"]);
        }
        node.crash_on("sync log");
        node.lift(fault);
        node.restart();
        assert_eq!(shell.ask("read log"), expected);
    }

    // A rule that never fires has no hits.
    node.impose(6, crash(FileOperation::Rename, "*", 9, true, Crash::Kill));
    shell.all(&["rename log log2"]);
    assert_eq!(number(&node.lift(6), "hits"), 0);
}

fn each_kind_in_the_census_can_be_crashed_at() {
    let node = Node::new();
    // Each command makes one operation. Another command shows whether it was made.
    let rows = [
        ("mkdir dir7", "mkdir dir#", "list ."),
        ("make dir7/1.tmp", "create dir#/#.tmp", "list dir7"),
        (
            "append dir7/1.tmp one",
            "write dir#/#.tmp",
            "read dir7/1.tmp",
        ),
        ("cut dir7/1.tmp 1", "truncate dir#/#.tmp", "read dir7/1.tmp"),
        ("rename dir7/1.tmp dir7/1", "rename dir#/#", "list dir7"),
        ("remove dir7/1", "unlink dir#/#", "list dir7"),
        ("rmdir dir7", "rmdir dir#", "list ."),
    ];
    for (command, kind, look) in rows {
        let (access, untouched) = (kind.parse().unwrap(), node.shell.ask(look));
        assert!(!node.disks().has_seen("n1", &access).unwrap());
        for after in [false, true] {
            let mut trap = Trap::new(access.clone(), 1, after, Crash::Kill);
            trap.stall_ms = u64::from(after);
            node.impose(1, DiskRule::Trap(trap));
            assert!(!node.disks().has_fired("n1", 1).unwrap());
            node.crash_on(command);
            eventually("it has fired", || node.disks().has_fired("n1", 1).unwrap());
            assert_eq!(node.lift(1).get("at"), Some(&kind.into()));
            node.restart();
            assert_eq!(node.shell.ask(look) != untouched, after, "{command}");
        }
        let seen = [(); 2].map(|()| node.disks().has_seen("n1", &access).unwrap());
        assert_eq!(seen, [true, false]);
        assert_eq!(
            node.disks().take_census("n1").unwrap(),
            [(access, 2)].into()
        );
    }
}

fn files_are_cut_deleted_and_restored() {
    let node = Node::new();
    let harm = |harm| {
        node.cluster().kill("n1").unwrap();
        let evidence = node.disks().harm("n1", &harm).unwrap();
        node.restart();
        // The damage is durable.
        node.lose_power();
        serde_json::to_string(&evidence).unwrap()
    };
    node.shell.all(&[
        "mkdir d",
        "make d/a",
        "append d/a 1234",
        "make b",
        "append b x",
    ]);
    node.disks().harm("n1", &Harm::Copy { fault: 1 }).unwrap();
    let cut = harm(Harm::Truncate {
        path: "d/*".into(),
        file_ppm: 0,
        last_bytes: 2,
        offset_ppm: 500_000,
    });
    assert_eq!(cut, r#"[{"path":"d/a","bytes":4,"left":3}]"#);
    assert_eq!(node.shell.ask("read d/a"), "123");
    let delete = |path: &str| {
        harm(Harm::Delete {
            path: path.into(),
            file_ppm: 0,
        })
    };
    assert_eq!(delete("none"), "[]");
    assert_eq!(delete("*"), r#"[{"path":"b","bytes":1,"left":null}]"#);
    node.shell.all(&["make c"]);
    assert_eq!(node.shell.ask("list ."), "c d");
    assert_eq!(harm(Harm::Restore { fault: 1 }).matches("path").count(), 3);
    assert_eq!(node.shell.ask("list ."), "b d");
    assert_eq!(node.shell.ask("read d/a"), "1234");
}

fn a_torn_write_keeps_a_prefix() {
    let node = Node::new();
    let shell = &node.shell;
    for (fault, keep_permille, boundary_bytes, kept) in [
        (1, 500, 512, 1024),
        (2, 500, 1, 1500),
        (3, 100, 512, 0),
        (4, 1000, 512, 3000),
    ] {
        shell.all(&["make log", "sync ."]);
        let torn = Crash::TornWrite {
            keep_permille,
            boundary_bytes,
        };
        node.impose(fault, crash(FileOperation::Write, "log", 1, true, torn));
        node.crash_on("fill log 3000");
        node.restart();
        assert_eq!(shell.ask("read log").len(), kept);
        assert_eq!(number(&node.lift(fault), "hits"), 1);
        shell.all(&["remove log", "sync ."]);
    }
}

fn a_torn_new_file_may_keep_its_name() {
    let node = Node::new();
    let torn = Crash::TornWrite {
        keep_permille: 500,
        boundary_bytes: 1,
    };
    let outcomes = (1..=12).map(|fault| {
        node.shell.all(&[&format!("mkdir {fault}")]);
        node.impose(fault, crash(FileOperation::Write, "*", 1, true, torn));
        node.crash_on(&format!("append {fault}/new 1234"));
        node.restart();
        let is_torn = node
            .lift(fault)
            .get("crash")
            .unwrap()
            .get("torn_bytes")
            .is_some();
        (node.shell.ask(&format!("read {fault}/new")), is_torn)
    });
    let expected = [("12".to_owned(), true), ("ENOENT".to_owned(), false)];
    assert_eq!(BTreeSet::from_iter(outcomes), expected.into());
}

fn a_sync_of_the_disk_makes_everything_durable() {
    for (sync, expected) in [
        ("sync", "ONe"),
        ("syncfs .", "ONe"),
        ("syncfs d/b", "ONe"),
        ("syncfs /proc", "ENOENT"),
    ] {
        let node = Node::new();
        let shell = &node.shell;
        shell.all(&[
            "mkdir d",
            "append d/b old",
            "append d/a one",
            "rename d/a d/b",
        ]);
        shell.all(&["map d/b ON keep", sync, "append d/b two"]);
        node.lose_power();
        assert_eq!(shell.ask("read d/b"), expected, "{sync}");
    }
}

fn a_sync_of_the_disk_meets_the_faults_of_an_fsync() {
    let node = Node::new();
    let shell = &node.shell;
    shell.all(&["append log one", "sync", "write log 0 two"]);
    node.impose(1, fail(FileOperation::Fsync, "log", true));
    assert_eq!(shell.ask("syncfs ."), "EIO");
    shell.all(&["syncfs ."]);
    node.impose(
        2,
        crash(FileOperation::Fsync, ".", 1, false, Crash::PowerLoss),
    );
    node.crash_on("sync");
    node.restart();
    assert_eq!(shell.ask("read log"), "one");
}

fn an_unnamed_file_lasts_once_it_and_its_link_are_synced() {
    let node = Node::new();
    let (shell, folder) = (&node.shell, node.started.folder.path().join("n1"));
    let is_refused = shell.ask("tmpfile . sync") == "EOPNOTSUPP";
    let kernel = procfs::KernelVersion::current().unwrap();
    assert_eq!(is_refused, (kernel.major, kernel.minor) < (6, 1));
    assert_eq!(folder.join(cluster::DISK_GAPS_LOG).exists(), is_refused);
    if !is_refused {
        shell.all(&[
            "tmpfile . sync a",
            "tmpfile . b",
            "sync .",
            "tmpfile . sync c",
        ]);
        let contents = || ["read a", "read b", "read c"].map(|command| shell.ask(command));
        assert_eq!(contents(), ["new"; 3]);
        node.lose_power();
        assert_eq!(contents(), ["new", "", "ENOENT"]);
    }
}

fn refused_calls_are_recorded() {
    let node = Node::new();
    let log = node
        .started
        .folder
        .path()
        .join("n1")
        .join(cluster::DISK_GAPS_LOG);
    node.shell
        .all(&["fill a 9000", "mkdir d", "tmpfile /dev/shm", "sync"]);
    assert!(!log.exists());
    for (command, error, gap) in [
        ("attribute a", "EOPNOTSUPP", "attributes"),
        ("collapse a", "EOPNOTSUPP", "fallocate-mode"),
        ("exchange a d", "EINVAL", "rename-flags"),
    ] {
        assert_eq!(node.shell.ask(command), error);
        assert!(fs::read_to_string(&log).unwrap().contains(gap), "{gap}");
    }
}

fn fail(operation: FileOperation, path: &str, once: bool) -> DiskRule {
    let access = FileAccess::new(operation, path);
    DiskRule::Fail { access, once }
}

fn matching_operations_fail_until_healed() {
    let node = Node::new();
    let shell = &node.shell;
    shell.all(&["append log one", "append b b"]);
    node.impose(1, fail(FileOperation::Write, "log", true));
    shell.all(&["append b b"]);
    assert_eq!(shell.ask("append log x"), "EIO");
    shell.all(&["append log two"]);
    assert_eq!(number(&node.lift(1), "hits"), 1);

    // Reads fail even for cached data.
    assert_eq!(shell.ask("read log"), "onetwo");
    node.impose(2, fail(FileOperation::Read, "log", false));
    node.impose(3, fail(FileOperation::Fsync, "*", false));
    for command in ["read log", "read log", "sync log", "sync ."] {
        assert_eq!(shell.ask(command), "EIO", "{command}");
    }
    assert_eq!(shell.ask("read b"), "bb");
    node.lift(2);
    assert_eq!(shell.ask("read log"), "onetwo");
    // A rule outlives the node's processes.
    node.cluster().kill("n1").unwrap();
    node.restart();
    assert_eq!(shell.ask("sync log"), "EIO");
    assert_eq!(number(&node.lift(3), "hits"), 3);
    shell.all(&["sync log"]);
}

fn a_later_fsync_repairs_only_pages_that_changed_again() {
    let node = Node::new();
    let shell = &node.shell;
    shell.all(&["fill log 4094", "sync log", "sync ."]);
    shell.all(&["append log two"]);
    node.impose(1, fail(FileOperation::Fsync, "log", true));
    assert_eq!(shell.ask("sync log"), "EIO");
    // The page cache outlives the process.
    node.cluster().kill("n1").unwrap();
    node.restart();
    assert_eq!(&shell.ask("read log")[4094..], "two");
    shell.all(&["append log three", "sync log"]);
    let evidence = node.lose_power();
    assert_eq!(&shell.ask("read log")[4094..], "\0\0othree");
    assert_eq!(number(evidence.get("stranded").unwrap(), "log"), 2);
}

fn a_failed_fsync_does_not_strand_direct_writes() {
    let node = Node::new();
    let shell = &node.shell;
    shell.all(&["append log one direct", "sync ."]);
    node.impose(1, fail(FileOperation::Fsync, "log", true));
    assert_eq!(shell.ask("sync log"), "EIO");
    shell.all(&["sync log"]);
    node.lose_power();
    assert_eq!(shell.ask("read log"), "one");
}

fn a_direct_read_does_not_see_stranded_writes() {
    let node = Node::new();
    let shell = &node.shell;
    shell.all(&["append log old", "sync log", "write log 0 new"]);
    node.impose(1, fail(FileOperation::Fsync, "log", true));
    assert_eq!(shell.ask("sync log"), "EIO");
    assert_eq!(shell.ask("read log direct"), "old");
    assert_eq!(shell.ask("read log"), "new");
}

fn a_mapped_write_outlasts_a_failed_writeback() {
    let node = Node::new();
    let shell = &node.shell;
    shell.all(&["append log ....", "sync log", "sync ."]);
    node.impose(1, fail(FileOperation::Write, "log", true));
    assert_eq!(shell.ask("map log one. msync"), "EIO");
    node.cluster().kill("n1").unwrap();
    node.restart();
    assert_eq!(shell.ask("read log"), "one.");
}

fn a_full_disk_rejects_growth() {
    let node = Node::new();
    let shell = &node.shell;
    shell.all(&["append log one"]);
    assert_ne!(shell.ask("free ."), "0");
    node.impose(1, DiskRule::Full);
    for command in [
        "append log x",
        "make y",
        "mkdir y",
        "link log y",
        "allocate log 9",
        "cut log 9",
    ] {
        assert_eq!(shell.ask(command), "ENOSPC", "{command}");
    }
    assert_eq!(shell.ask("free ."), "0");
    // Operations that need no more space still succeed.
    shell.all(&["write log 0 O", "cut log 2", "sync log", "rename log l"]);
    assert_eq!(number(&node.lift(1), "hits"), 6);
    shell.all(&["append l x"]);
    assert_eq!(shell.ask("read l"), "Onx");
}

fn an_fsync_can_be_slow_or_hang() {
    let node = Node::new();
    let shell = &node.shell;
    let slow = |delay_ms| DiskRule::Slow {
        access: "fsync log".parse().unwrap(),
        delay_ms,
    };
    shell.all(&["append log one", "sync ."]);
    node.impose(1, slow(300));
    let begin = std::time::Instant::now();
    shell.all(&["sync log"]);
    assert!(begin.elapsed().as_millis() >= 300);
    node.lift(1);
    // The fsync hangs until the fault is healed, without blocking the disk.
    node.impose(2, slow(3_600_000));
    shell.all(&["append log two"]);
    let hangs = shell.begin("sync log");
    node.await_fsync();
    assert_eq!(shell.answer(hangs), None);
    assert_eq!(number(&node.lift(2), "hits"), 1);
    eventually("the fsync is done", || shell.answer(hangs).is_some());
    // A process that hangs in an fsync can be killed, and its power can fail.
    for fault in [4, 5] {
        node.impose(fault, slow(3_600_000));
        shell.all(&["append log x"]);
        let hangs = shell.begin("sync log");
        node.await_fsync();
        match fault {
            4 => drop(node.cluster().kill("n1").unwrap()),
            _ => drop(node.disks().lose_power("n1", 0).unwrap()),
        }
        shell.forget(hangs);
        node.restart();
        assert_eq!(
            shell.ask("read log"),
            ["onetwox", "onetwo"][fault as usize - 4]
        );
        node.lift(fault);
    }
}

fn an_fsync_can_lie() {
    let node = Node::new();
    let shell = &node.shell;
    node.impose(1, DiskRule::Lie("fsync *".parse().unwrap()));
    shell.all(&["append log one", "sync log", "sync ."]);
    assert_eq!(number(&node.lift(1), "hits"), 2);
    node.lose_power();
    assert_eq!(shell.ask("list ."), "");
}

fn bit_flips_reach_the_page_cache() {
    let node = Node::new();
    let shell = &node.shell;
    shell.all(&["append a aaaa", "append b bbbb", "append c cccc"]);
    assert_eq!(shell.ask("read b"), "bbbb");
    let spot = |file_ppm, offset_ppm, damage| Spot {
        file_ppm,
        last_bytes: 0,
        offset_ppm,
        damage,
    };
    let spots = [
        spot(500_000, 250_000, Damage::Bit(0)),
        spot(999_999, 500_000, Damage::Zeros(9)),
    ];
    let evidence = node.disks().damage("n1", "?", &spots).unwrap();
    let done = evidence.as_list().unwrap();
    assert_eq!(done[0].get("path").unwrap().as_text(), Some("b"));
    assert_eq!(
        (number(&done[0], "offset"), number(&done[0], "bit")),
        (1, 0)
    );
    assert_eq!(
        (number(&done[1], "offset"), number(&done[1], "zeros")),
        (2, 2)
    );
    assert_eq!(shell.ask("read a"), "aaaa");
    assert_eq!(shell.ask("read b"), "bcbb");
    assert_eq!(shell.ask("read c"), "cc\0\0");
    // Damage a dead node's file, then try a pattern that matches nothing.
    node.cluster().kill("n1").unwrap();
    node.disks()
        .damage("n1", "a", &[spot(0, 0, Damage::Bit(1))])
        .unwrap();
    let nothing = node.disks().damage("n1", "none", &spots).unwrap();
    assert_eq!(nothing.as_list().unwrap().len(), 0);
    node.restart();
    assert_eq!(shell.ask("read a"), "caaa");
    let at_the_end = |last_bytes| Spot {
        last_bytes,
        ..spot(0, 0, Damage::Bit(1))
    };
    for (last_bytes, expected) in [(1, "caac"), (2, "cacc"), (9, "aacc")] {
        let spots = [at_the_end(last_bytes)];
        node.disks().damage("n1", "a", &spots).unwrap();
        assert_eq!(shell.ask("read a"), expected);
    }
}

fn mapped_writes_are_durable_after_msync() {
    let node = Node::new();
    let shell = &node.shell;
    shell.all(&["append log ....", "sync log", "sync ."]);
    shell.all(&["map log one. msync"]);
    node.lose_power();
    assert_eq!(shell.ask("read log"), "one.");
    shell.all(&["map log two. leave"]);
    node.lose_power();
    assert_eq!(shell.ask("read log"), "one.");
    // A killed process loses nothing.
    shell.all(&["map log two. leave"]);
    node.cluster().kill("n1").unwrap();
    node.restart();
    assert_eq!(shell.ask("read log"), "two.");
}

fn the_real_folder_matches_the_nodes_view() {
    let node = Node::new();
    node.shell.all(&[
        "mkdir d",
        "append d/log one",
        "sync d/log",
        "append d/log two",
    ]);
    node.shell.all(&["append x x", "remove x"]);
    let data = node.started.folder.path().join("n1/data");
    assert_eq!(fs::read_to_string(data.join("d/log")).unwrap(), "onetwo");
    let Node { started, .. } = node;
    started.cluster.unwrap().stop().unwrap();
    assert_eq!(fs::read_to_string(data.join("d/log")).unwrap(), "onetwo");
    let left = fs::read_dir(started.folder.path().join("n1")).unwrap();
    let mut left: Vec<String> = left
        .map(|entry| entry.unwrap().file_name().into_string().unwrap())
        .filter(|name| !name.starts_with("out.") && !name.starts_with("cmd."))
        .collect();
    left.sort();
    assert_eq!(left, ["data", "sdk", "stderr.log", "stdout.log"]);
}

fn an_armed_power_loss_waits_for_unsynced_data() {
    let node = Node::new();
    let shell = &node.shell;
    shell.all(&["make log", "sync ."]);
    node.disks().arm_power_loss("n1").unwrap();
    // Reads and fsyncs of durable data leave nothing to lose.
    shell.all(&["read log", "sync log", "datasync log"]);
    // The first change succeeds, and no request after it.
    let number = shell.begin("spin 1000000");
    let evidence = node.disks().lose_power("n1", 20_000).unwrap();
    shell.forget(number);
    node.restart();
    assert_eq!(gone(&evidence).len(), 1);
    assert_eq!(self::number(&evidence, "lost_names"), 1);
    assert_eq!(shell.ask("list ."), "log");
    // Without an unsynced change, the power is cut after the timeout.
    node.disks().arm_power_loss("n1").unwrap();
    let evidence = node.disks().lose_power("n1", 50).unwrap();
    assert_eq!(self::number(&evidence, "lost_bytes"), 0);
    assert_eq!(gone(&evidence).len(), 1);
    node.restart();
    shell.all(&["append log x"]);
}
