using System.Text;
using CsCheck;
using RaftLog.Coordination.ConsumerGroups;
using RaftLog.Coordination.ConsumerGroups.Classic;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;

namespace RaftLog.Coordination.Tests.ConsumerGroups;

/// <summary>
/// Compares the state machine with <see cref="GroupModel"/> over random histories: joins, rejoins, static member
/// restarts, syncs, missed heartbeats, commits, leaves and failovers. Both must agree after each step, and replaying
/// the log must restore the durable state at each failover.
/// </summary>
public sealed class GroupModelTests
{
    private const int Steps = 60;

    [Fact]
    public void The_state_machine_matches_the_model_on_random_group_histories() =>
        Gen.Select(Gen.Int[0, 99], Gen.Int[0, 9], Gen.Int[1, 97])
            .Array[1, Steps]
            .ForAll(
                static steps =>
                {
                    var life = new GroupModelRun();
                    foreach (var (kind, which, jitterMs) in steps)
                        life.Step(kind, which, jitterMs);
                    life.Failover();
                },
                runs: 200
            );

    /// <summary>Applies one history to both the state machine and the model.</summary>
    private sealed class GroupModelRun
    {
        private readonly GroupHarness _bench = new(new CoordinatorSettings { InitialRebalanceDelayMs = 0 });
        private readonly GroupModel _model = new();
        private readonly List<(RecordedRequest Asked, Expected Expected)> _waiting = [];
        private readonly List<string> _everSeen = ["unknown"];
        private long _committed;

        internal void Step(int kind, int which, int jitterMs)
        {
            Pass(jitterMs);
            switch (kind)
            {
                case < 7:
                    HandOut();
                    break;
                case < 15:
                    JoinPending(which);
                    break;
                case < 19:
                    JoinAtOnce(which);
                    break;
                case < 30:
                    JoinStatic(which);
                    break;
                case < 40:
                    Rejoin(which);
                    break;
                case < 50:
                    Sync(which);
                    break;
                case < 60:
                    Heartbeat(which);
                    break;
                case < 70:
                    Commit(which);
                    break;
                case < 73:
                    Leave(which);
                    break;
                case < 83:
                    Settle(which);
                    break;
                case < 91:
                    LiveOn(which);
                    break;
                case < 97:
                    Pass(
                        which switch
                        {
                            < 3 => 1000,
                            < 6 => 5000,
                            < 9 => 11_000,
                            _ => 40_000,
                        }
                    );
                    break;
                default:
                    Failover();
                    break;
            }

            Compare();
        }

        internal void Failover()
        {
            _bench.Failover();
            _model.Failover(_bench.UptimeMs);
            _waiting.Clear();
            Compare();
        }

        private static string TopicOf(int which) => which % 4 == 3 ? "changed" : "t";

        private static string OutcomeOf(object response) =>
            response switch
            {
                JoinGroupResponse { ErrorCode: ErrorCode.None } join =>
                    $"None/{join.GenerationId}/{join.Leader}/{join.Members.Count}",
                JoinGroupResponse join => join.ErrorCode.ToString(),
                SyncGroupResponse { ErrorCode: ErrorCode.None } sync => "None/"
                    + Encoding.ASCII.GetString(sync.Assignment.Span),
                SyncGroupResponse sync => sync.ErrorCode.ToString(),
                _ => throw new InvalidOperationException(response.GetType().Name),
            };

        private void Pass(long ms)
        {
            _model.Pass(_bench.UptimeMs + ms);
            _bench.Advance(ms);
        }

        /// <summary>Picks a member id: usually a current member, sometimes a former one.</summary>
        private string Pick(int which) =>
            which < 8 && _model.Members.Count > 0
                ? _model.Members[which % _model.Members.Count].Id
                : _everSeen[which * 7 % _everSeen.Count];

        private void HandOut()
        {
            var asked = _bench.Join();
            Assert.Equal(ErrorCode.MemberIdRequired, asked.Join.ErrorCode);
            _everSeen.Add(asked.Join.MemberId);
            _model.HandOut(asked.Join.MemberId, _bench.UptimeMs);
        }

        private void JoinPending(int which)
        {
            if (_model.Pending.Count == 0)
                return;
            var id = _model.Pending.Keys.ElementAt(which % _model.Pending.Count);
            var asked = _bench.Join(Request(id, null, TopicOf(which)));
            _waiting.Add((asked, _model.JoinNew(id, null, TopicOf(which), _bench.UptimeMs)));
        }

        private void JoinAtOnce(int which)
        {
            var asked = _bench.Join(Request("", null, TopicOf(which)), version: 3);
            var id = _bench
                .Live.Members.Select(static member => member.Id)
                .Except(_model.Members.Select(static member => member.Id))
                .Single();
            _everSeen.Add(id);
            _waiting.Add((asked, _model.JoinNew(id, null, TopicOf(which), _bench.UptimeMs)));
        }

        private void JoinStatic(int which)
        {
            var instance = $"i{which % 3}";
            var asked = _bench.Join(Request("", instance, TopicOf(which)));
            var id = _bench.Live.FindStatic(instance);
            Assert.NotNull(id);
            _everSeen.Add(id);
            _waiting.Add(
                (
                    asked,
                    _model.FindInstance(instance) is { } old
                        ? _model.Restart(old, id, TopicOf(which), _bench.UptimeMs)
                        : _model.JoinNew(id, instance, TopicOf(which), _bench.UptimeMs)
                )
            );
        }

        private void Rejoin(int which)
        {
            var id = Pick(which);
            if (_model.Pending.ContainsKey(id))
                return;
            Rejoin(id, _model.Find(id)?.Instance, TopicOf(which));
        }

        private void Rejoin(GroupModel.Member member, string topic) => Rejoin(member.Id, member.Instance, topic);

        private void Rejoin(string id, string? instance, string topic)
        {
            var asked = _bench.Join(Request(id, instance, topic));
            _waiting.Add((asked, _model.Rejoin(id, topic, _bench.UptimeMs)));
        }

        private void Sync(int which)
        {
            if (_bench.Machine.Find(GroupHarness.Group) is not ClassicGroup)
                return;
            Sync(
                which < 4 && _model.Leader is { } leader ? leader : Pick(which),
                _model.Generation - (which == 9 ? 1 : 0)
            );
        }

        private void Sync(string id, int generation)
        {
            var assignments = _model.Members.Select((member, i) => (member.Id, $"{_model.Generation}:{i}")).ToArray();
            var asked = _bench.Sync(id, generation, _model.Find(id)?.Instance, 5, assignments);
            if (!_model.Exists || _bench.Live.ProtocolName is null)
            {
                // The group has no protocol for the request to name, so it is rejected before any other check.
                Assert.NotEqual(ErrorCode.None, asked.Sync.ErrorCode);
                return;
            }

            _waiting.Add(
                (
                    asked,
                    _model.Sync(
                        id,
                        generation,
                        assignments.ToDictionary(static row => row.Id, static row => row.Item2),
                        _bench.UptimeMs
                    )
                )
            );
        }

        /// <summary>All members rejoin and the leader assigns. Some members may skip SyncGroup.</summary>
        private void Settle(int which)
        {
            foreach (
                var id in _model
                    .Members.Where(static member => member.Join is null)
                    .Select(static member => member.Id)
                    .ToList()
            )
            {
                if (_model.State == GroupModel.Phase.Joining && _model.Find(id) is { } member)
                    Rejoin(member, member.Topic);
            }

            if (_model.State != GroupModel.Phase.Syncing)
                return;
            Sync(_model.Leader!, _model.Generation); // the group has a leader
            foreach (var member in _model.Members.Skip(which % 3).ToList())
                Sync(member.Id, _model.Generation);
        }

        /// <summary>Advances time while all members send heartbeats.</summary>
        private void LiveOn(int which)
        {
            for (var i = 0; i <= which; i++)
            {
                Pass(6000);
                foreach (var member in _model.Members.ToList())
                    Heartbeat(member.Id, _model.Generation);
            }
        }

        private void Heartbeat(int which) => Heartbeat(Pick(which), _model.Generation - (which == 7 ? 1 : 0));

        private void Heartbeat(string id, int generation)
        {
            Assert.Equal(
                _model.Heartbeat(id, generation, _bench.UptimeMs),
                _bench.Heartbeat(id, generation, _model.Find(id)?.Instance)
            );
        }

        private void Commit(int which)
        {
            var id = which == 0 ? "" : Pick(which);
            var generation = id.Length == 0 ? -1 : _model.Generation - (which == 7 ? 1 : 0);
            if (generation < 0)
                id = "";
            var offset = ++_committed;
            var expected = _model.Commit(id, generation, which % 3, offset, _bench.UptimeMs);
            Assert.Equal(
                expected,
                _bench.Commit(offset, id, generation, _model.Find(id)?.Instance, partition: which % 3)
            );
        }

        private void Leave(int which)
        {
            var id = Pick(which);
            var instance = _model.Find(id)?.Instance;
            var expected = _model.Leave(id, _bench.UptimeMs);
            Assert.Equal(expected, Assert.Single(_bench.Leave((id, instance)).Members).ErrorCode);
        }

        private void Compare()
        {
            // Response is not null if IsAnswered is true.
            foreach (var (asked, expected) in _waiting)
                Assert.Equal(expected.Outcome, asked.IsAnswered ? OutcomeOf(asked.Response!) : null);
            _waiting.RemoveAll(static pair => pair.Asked.IsAnswered);
            foreach (var partition in Enumerable.Range(0, 3))
                Assert.Equal(
                    _model.Offsets.GetValueOrDefault(partition, -1),
                    _bench.FetchOne(partition: partition).CommittedOffset
                );
            if (_bench.Machine.Find(GroupHarness.Group) is not ClassicGroup group)
            {
                Assert.False(_model.Exists);
                return;
            }

            Assert.Equal(
                _model.State,
                group.State switch
                {
                    ClassicGroupState.Empty => GroupModel.Phase.Empty,
                    ClassicGroupState.PreparingRebalance => GroupModel.Phase.Joining,
                    ClassicGroupState.CompletingRebalance => GroupModel.Phase.Syncing,
                    _ => GroupModel.Phase.Stable,
                }
            );
            Assert.Equal((_model.Generation, _model.Leader), (group.Generation, group.LeaderId));
            Assert.Equal(
                _model.Members.Select(static member => member.Id),
                group.Members.Select(static member => member.Id)
            );
            Assert.Equal(_model.Pending.Keys, group.PendingMembers.Order(StringComparer.Ordinal));
        }

        private static JoinGroupRequest Request(string id, string? instance, string topic) =>
            GroupHarness.JoinRequest(
                id,
                instance,
                topic: topic,
                sessionMs: (int)GroupModel.SessionMs,
                rebalanceMs: (int)GroupModel.RebalanceMs
            );
    }
}
