using RaftLog.PeerProtocol.Tests.Support;
using RaftLog.PeerProtocol.Wire;

namespace RaftLog.PeerProtocol.Tests.Wire;

/// <summary>A later heartbeat replaces an earlier one only if no awaited information is lost.</summary>
public class BeatTableTests
{
    private static RaftMessage Acknowledgement =>
        new()
        {
            Kind = RaftMessageKind.AppendEntriesResponse,
            From = Frames.From,
            To = Frames.To,
            FromReplica = Frames.ReplicaA,
            ToReplica = Frames.ReplicaB,
            Term = new Term(5),
            LastIndex = new LogIndex(20),
            MatchIndex = new LogIndex(20),
            AckableIndex = new LogIndex(15),
            Sequence = 7,
        };

    public static TheoryData<string> Differences =>
        ["term", "sender", "receiver", "sequence", "match", "flushed", "end", "commit", "suspect", "nonce", "kind"];

    [Fact]
    public void A_later_acknowledgement_replaces_one_that_was_not_sent()
    {
        var table = new BeatTable();

        Assert.True(table.Add(Of(Acknowledgement)));
        Assert.False(table.Add(Of(Acknowledgement with { Sequence = 9, AckableIndex = new LogIndex(20) })));

        Assert.Equal(9, Assert.Single(table.Rows.ToArray()).Sequence);
    }

    [Theory]
    [MemberData(nameof(Differences))]
    public void Evidence_is_never_replaced(string difference)
    {
        var later = difference switch
        {
            "term" => Acknowledgement with { Term = new Term(6) },
            "sender" => Acknowledgement with { FromReplica = Guid.Empty },
            "receiver" => Acknowledgement with { ToReplica = Guid.Empty },
            "sequence" => Acknowledgement with { Sequence = 6 },
            "match" => Acknowledgement with { MatchIndex = new LogIndex(19) },
            "flushed" => Acknowledgement with { AckableIndex = new LogIndex(14) },
            "end" => Acknowledgement with { LastIndex = new LogIndex(19) },
            "commit" => Acknowledgement with { CommitIndex = new LogIndex(-1) },
            "suspect" => Acknowledgement with { Suspect = true },
            "nonce" => Acknowledgement with { SuspectNonce = 3 },
            _ => Acknowledgement with { Kind = RaftMessageKind.HeartbeatResponse },
        };
        var table = new BeatTable();

        Assert.True(table.Add(Of(Acknowledgement)));
        Assert.True(table.Add(Of(later)));

        Assert.Equal(2, table.Count);
    }

    [Fact]
    public void A_thousand_groups_have_a_row_each_however_often_they_beat()
    {
        var table = new BeatTable();
        for (var round = 0; round < 3; round++)
        {
            for (var partition = 0; partition < 1000; partition++)
                table.Add(Of(Acknowledgement with { Sequence = 7 + round }, partition));
        }

        Assert.Equal(1000, table.Count);
        Assert.All(table.Rows.ToArray(), static row => Assert.Equal(9, row.Sequence));
        table.Clear();
        Assert.True(table.Add(Of(Acknowledgement)));
    }

    [Fact]
    public void A_thousand_acknowledgements_take_about_a_dozen_bytes_each()
    {
        var rows = Enumerable
            .Range(0, 1000)
            .Select(static partition =>
                Of(
                    Acknowledgement with
                    {
                        LastIndex = new LogIndex(1_000_000 + (partition * 37 % 1000)),
                        MatchIndex = new LogIndex(1_000_000 + (partition * 37 % 1000)),
                        AckableIndex = new LogIndex(1_000_000),
                    },
                    partition
                )
            )
            .ToArray();

        var bytes = Frames.Write(buffer => new BeatCodec().Write(buffer, rows));

        Assert.InRange(bytes.Length, 11_000, 15_500);
    }

    private static Beat Of(RaftMessage message, int partition = 7)
    {
        Assert.True(Beat.TryFrom(Frames.Group with { Partition = partition }, message, out var beat));
        return beat;
    }
}
