using Microsoft.Extensions.Time.Testing;
using RaftLog.Client.Metadata;
using RaftLog.Primitives;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;

namespace RaftLog.Client.Tests.Metadata;

/// <summary>The life of a redirect from the leader, broker 1, to broker 2.</summary>
public class ReadReplicasTests
{
    private static readonly TopicPartition Partition = new("t", 0);

    private readonly FakeTimeProvider _time = new();
    private readonly ClusterView _view = ViewOf(epoch: 1, inSync: [1, 2]);
    private readonly ReadReplicas _replicas;

    public ReadReplicasTests()
    {
        _replicas = new ReadReplicas(new RaftLogClientOptions { ClientRack = "r2", TimeProvider = _time });
        Assert.Equal(ErrorCode.None, Respond(1, new() { PreferredReadReplica = 2 }));
        Assert.Equal(2, SourceIn(_view));
    }

    [Fact]
    public void Only_the_leader_can_report_an_offset_out_of_range()
    {
        Assert.Equal(ErrorCode.NotLeaderOrFollower, Respond(2, new() { ErrorCode = ErrorCode.OffsetOutOfRange }));
        Assert.Equal(1, SourceIn(_view));
        Assert.Equal(ErrorCode.OffsetOutOfRange, Respond(1, new() { ErrorCode = ErrorCode.OffsetOutOfRange }));
    }

    [Fact]
    public void A_redirect_to_an_unknown_broker_causes_a_metadata_refresh() =>
        Assert.Equal(ErrorCode.NotLeaderOrFollower, Respond(1, new() { PreferredReadReplica = 3 }));

    [Fact]
    public void A_new_epoch_ends_the_redirect() => Assert.Equal(1, SourceIn(ViewOf(epoch: 2, inSync: [1, 2])));

    [Fact]
    public void Leaving_the_ISR_ends_the_redirect() => Assert.Equal(1, SourceIn(ViewOf(epoch: 1, inSync: [1])));

    [Fact]
    public void The_redirect_expires_with_the_metadata()
    {
        _time.Advance(new RaftLogClientOptions().MetadataAgeMax);

        Assert.Equal(1, SourceIn(_view));
    }

    [Fact]
    public void The_rack_is_withheld_for_a_while_after_an_unreachable_follower()
    {
        _replicas.Suspend();
        Assert.Equal((1, ""), (SourceIn(_view), _replicas.Rack));

        _time.Advance(ReadReplicas.Suspension);
        Assert.Equal("r2", _replicas.Rack);
    }

    private static ClusterView ViewOf(int epoch, List<int> inSync) =>
        ClusterView.Empty.With(
            new MetadataResponse
            {
                Brokers =
                [
                    new()
                    {
                        NodeId = 1,
                        Host = "broker",
                        Port = 1,
                    },
                    new()
                    {
                        NodeId = 2,
                        Host = "broker",
                        Port = 2,
                    },
                ],
                Topics =
                [
                    new()
                    {
                        Name = "t",
                        Partitions =
                        [
                            new()
                            {
                                LeaderId = 1,
                                LeaderEpoch = epoch,
                                IsrNodes = inSync,
                            },
                        ],
                    },
                ],
            },
            now: 0
        );

    private ErrorCode Respond(int broker, FetchResponse.PartitionData row) =>
        _replicas.Update(_view, Partition, _view.Brokers[broker], row);

    private int SourceIn(ClusterView view) =>
        _replicas.TryGetSource(view, Partition, out var source) ? source.Port : -1;
}
