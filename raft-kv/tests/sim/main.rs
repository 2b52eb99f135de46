//! A single-threaded cluster simulation with virtual time and seeded faults. Messages are lost,
//! duplicated, delayed and reordered. Nodes are killed between any two steps, paused, partitioned,
//! added and removed. Raft's safety properties (figure 3 of the paper) are checked throughout, and
//! the clients' history is checked at the end.

#[cfg(test)]
mod clients;
#[cfg(test)]
mod conversion;
#[cfg(test)]
mod disk;
#[cfg(test)]
mod figure8;
#[cfg(test)]
mod growth;
#[cfg(test)]
mod invariants;
#[cfg(test)]
mod positions;
#[cfg(test)]
mod scripted_cluster;
#[cfg(test)]
mod scripts;
#[cfg(test)]
mod store;
#[cfg(test)]
mod traces;
#[cfg(test)]
mod transactions;
#[cfg(test)]
mod world;

#[cfg(test)]
mod tests {
    use raft_kv::raft::Reads;
    use raft_kv::{Bug, Bugs, Property};

    use crate::world::{Setting, Stats, World};

    /// How many seeds the correct protocol has to survive.
    const SEEDS: u64 = 40;
    /// Each bug must be found within this many seeds.
    const SEEDS_PER_BUG_MAX: u64 = 400;

    /// Returns the first seed and the number of seeds. `RAFT_SIM_SEEDS=5000+1000` overrides both.
    pub(crate) fn seeds(count: u64) -> (u64, u64) {
        let range = std::env::var("RAFT_SIM_SEEDS").unwrap_or_default();
        let parsed = range.split_once('+');
        let parsed = parsed.and_then(|(first, n)| Some((first.parse().ok()?, n.parse().ok()?)));
        parsed.unwrap_or((0, count))
    }

    /// Checks over many seeds that the correct protocol is safe and recovers, and that the intended
    /// faults occurred.
    #[test]
    #[ignore = "slow"]
    fn without_bugs_every_seed_is_safe_and_recovers() {
        let (first, count) = seeds(SEEDS);
        let mut total = Stats::default();
        for seed in first..first + count {
            match World::new(seed, Setting::default()).run() {
                Ok(stats) => total += stats,
                Err(violation) => panic!("seed {seed}: {violation}"),
            }
        }
        println!("{total:?}");
        let Stats {
            acknowledged,
            retried,
            leaders,
            crashes,
            pauses,
            cuts,
            installs,
            changes,
            jumps,
            broken_disks,
            torn,
        } = total;
        assert!(acknowledged > 100 * count, "{total:?}");
        let faults = [
            retried, leaders, crashes, pauses, cuts, installs, changes, jumps, torn,
        ];
        assert!(
            faults.into_iter().all(|times| times > count / 2),
            "{total:?}"
        );
        assert!(broken_disks > count / 10, "{total:?}");
    }

    #[test]
    #[ignore = "slow"]
    fn without_bugs_damage_is_noticed_and_does_no_harm() {
        let (first, count) = seeds(SEEDS / 2);
        for seed in first..first + count {
            let setting = Setting {
                flips: true,
                ..Setting::default()
            };
            if let Err(violation) = World::new(seed, setting).run() {
                panic!("seed {seed}: {violation}");
            }
        }
    }

    /// A mixed-version cluster is safe, and no node loses its log in the upgrade. Every crashed
    /// node restarts upgraded, and a bit may flip on its disk while it is down.
    #[test]
    fn without_bugs_a_cluster_of_mixed_versions_is_safe_and_recovers() {
        let (first, count) = seeds(SEEDS / 4);
        for seed in first..first + count {
            let setting = Setting {
                upgrades: true,
                flips: seed % 2 == 0,
                ..Setting::default()
            };
            if let Err(violation) = World::new(seed, setting).run() {
                panic!("seed {seed}: {violation}");
            }
        }
    }

    #[test]
    #[ignore = "slow"]
    fn without_bugs_transactions_scans_and_leases_are_atomic() {
        let (first, count) = seeds(SEEDS / 4);
        let mut total = Stats::default();
        for seed in first..first + count {
            let setting = Setting {
                transactions: seed % 2 == 0,
                store: seed % 2 == 1,
                ..Setting::default()
            };
            match World::new(seed, setting).run() {
                Ok(stats) => total += stats,
                Err(violation) => panic!("seed {seed}: {violation}"),
            }
        }
        assert!(total.acknowledged > 100 * count, "{total:?}");
    }

    #[test]
    fn the_same_seed_gives_the_same_run() {
        let run = |seed| format!("{:?}", World::new(seed, Setting::default()).run());
        assert_eq!(run(7), run(7));
    }

    /// Returns the simulation settings that expose a bug.
    pub(crate) fn setting(bug: Bug) -> Setting {
        let leases = [Bug::LeaseTooLong, Bug::LeaseByWallClock];
        Setting {
            bugs: Bugs::from_iter([bug]),
            reads: leases.contains(&bug).then_some(Reads::Lease),
            flips: matches!(bug, Bug::IgnoreCrc | Bug::TruncateOnBadCrc),
            slow: bug == Bug::FixedElectionTimeout,
            snapshot_entries: None,
            upgrades: false,
            traces: false,
            transactions: bug.breaks() == Property::StrictSerializability,
            store: bug.topic() == "--workload kv-all",
        }
    }

    /// Returns the seed to start from. This saves time for bugs that few seeds expose.
    pub(crate) fn first_seed(bug: Bug) -> u64 {
        match bug {
            Bug::VoteLogLengthOnly => 218,
            Bug::FsyncAfterReply => 198,
            Bug::LeaseByWallClock => 429,
            Bug::StaleRead => 99,
            Bug::NonVoterCounted => 42,
            Bug::LeaseTooLong => 17,
            Bug::InstallRollsBack => 26,
            _ => 0,
        }
    }

    /// Finds the first seed that fails with the bug, and checks that it passes without the bug.
    fn check_shows(bug: Bug) {
        let with = setting(bug);
        let (first, count) = seeds(SEEDS_PER_BUG_MAX);
        let try_seed = |seed| Some((seed, World::new(seed, with).run().err()?));
        let first = first + first_seed(bug);
        let found = (first..first + count).find_map(try_seed);
        let Some((seed, violation)) = found else {
            panic!("{bug} does not show within {count} seeds");
        };
        println!("{bug}: seed {seed}: {violation}");
        let names = bug.anomalies();
        let is_named = names.is_empty() || names.iter().any(|name| violation.contains(name));
        assert!(is_named, "{bug} is none of {names:?}");
        let without = Setting {
            bugs: Bugs::default(),
            ..with
        };
        if let Err(violation) = World::new(seed, without).run() {
            panic!("seed {seed} without {bug}: {violation}");
        }
    }

    macro_rules! shows {
        ($($name:ident: $bug:ident;)*) => { $(
            #[test]
            #[ignore = "slow"]
            fn $name() {
                check_shows(Bug::$bug);
            }
        )* };
    }

    // Random runs rarely trigger the other bugs. They have scripted tests in figure8.rs and
    // scripts.rs.
    shows! {
        forget_vote_shows: ForgetVote;
        forget_term_shows: ForgetTerm;
        vote_without_log_check_shows: VoteWithoutLogCheck;
        vote_log_length_only_shows: VoteLogLengthOnly;
        quorum_minus_one_shows: QuorumMinusOne;
        fixed_election_timeout_shows: FixedElectionTimeout;
        ack_before_commit_shows: AckBeforeCommit;
        apply_before_commit_shows: ApplyBeforeCommit;
        commit_past_match_shows: CommitPastMatch;
        no_prev_term_check_shows: NoPrevTermCheck;
        truncate_always_shows: TruncateAlways;
        keep_conflict_shows: KeepConflict;
        duplicate_append_shows: DuplicateAppend;
        match_from_reply_order_shows: MatchFromReplyOrder;
        heartbeat_counts_as_match_shows: HeartbeatCountsAsMatch;
        deposed_leader_appends_shows: DeposedLeaderAppends;
        skip_fsync_shows: SkipFsync;
        fsync_after_reply_shows: FsyncAfterReply;
        ignore_fsync_error_shows: IgnoreFsyncError;
        rename_without_dir_sync_shows: RenameWithoutDirSync;
        torn_accepted_shows: TornAccepted;
        ignore_crc_shows: IgnoreCrc;
        truncate_on_bad_crc_shows: TruncateOnBadCrc;
        snapshot_forgets_sessions_shows: SnapshotForgetsSessions;
        snapshot_without_term_shows: SnapshotWithoutTerm;
        install_rolls_back_shows: InstallRollsBack;
        replay_after_snapshot_shows: ReplayAfterSnapshot;
        skip_after_snapshot_shows: SkipAfterSnapshot;
        snapshot_before_apply_shows: SnapshotBeforeApply;
        stale_read_shows: StaleRead;
        follower_read_shows: FollowerRead;
        read_before_noop_shows: ReadBeforeNoop;
        read_before_apply_shows: ReadBeforeApply;
        lease_too_long_shows: LeaseTooLong;
        lease_by_wall_clock_shows: LeaseByWallClock;
        apply_twice_on_retry_shows: ApplyTwiceOnRetry;
        session_expiry_by_local_clock_shows: SessionExpiryByLocalClock;
        cas_at_propose_shows: CasAtPropose;
        last_write_wins_clock_shows: LastWriteWinsClock;
        non_voter_counted_shows: NonVoterCounted;
        position_of_batch_shows: PositionOfBatch;
        position_in_own_term_shows: PositionInOwnTerm;
        position_of_key_shows: PositionOfKey;
        write_skew_shows: WriteSkew;
        lost_update_shows: LostUpdate;
        fractured_read_shows: FracturedRead;
        aborted_read_shows: AbortedRead;
        stale_snapshot_shows: StaleSnapshot;
        paged_scan_shows: PagedScan;
        snapshot_tears_swap_shows: SnapshotTearsSwap;
        new_leader_forgets_leases_shows: NewLeaderForgetsLeases;
        renewal_keeps_deadline_shows: RenewalKeepsDeadline;
        delete_checks_outside_log_shows: DeleteChecksOutsideLog;
    }
}
