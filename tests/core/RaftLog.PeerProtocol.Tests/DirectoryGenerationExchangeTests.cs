using System.Collections.Concurrent;
using RaftLog.PeerProtocol.Tests.Support;

namespace RaftLog.PeerProtocol.Tests;

/// <summary>A rolled-back data directory is detected before any message from its broker is trusted.</summary>
public class DirectoryGenerationExchangeTests
{
    private static readonly RaftGroupId Group = new(new Guid("11111111-2222-3333-4444-555555555555"), 7);

    [Fact]
    public async Task A_peer_generation_is_recorded_before_its_first_message_is_accepted()
    {
        var (ages, others) = (new FakeDirectoryGenerations(own: 5), new FakeDirectoryGenerations(own: 9));
        await using var a = await StartAsync(1, ages);
        await using var b = await StartAsync(2, others);
        var remembered = new List<long>();
        b.OnDeliver = _ => remembered.Add(others.Remembered.GetValueOrDefault(a.Options.NodeUuid));
        await TestPeer.ConnectAsync(a, b);

        a.Transport.Send(Group, Vote(a, b), new FakeLog(a.Options.Payloads, 1));
        await b.UntilReceivedAsync(1);

        Assert.Equal([5], remembered);
        Assert.Equal(9, ages.Remembered[b.Options.NodeUuid]);
        await a.Transport.WaitForFirstAttemptsAsync();
    }

    [Fact]
    public async Task A_rolled_back_peer_sends_no_Raft_message_until_it_passes_its_recorded_generation()
    {
        var (ages, others) = (new FakeDirectoryGenerations(own: 3), new FakeDirectoryGenerations(own: 1));
        await using var a = await StartAsync(1, ages);
        await using var b = await StartAsync(2, others);
        others.Before[a.Options.NodeUuid] = 3;
        a.Introduce(b);
        b.Introduce(a);
        Assert.Equal(3, await ages.Asked.Task.WaitAsync(TestContext.Current.CancellationToken));
        var heard = a.Transport.WaitForFirstAttemptsAsync();

        await a.Transport.CallAsync(b.Node, 1, new byte[] { 1 }, TestContext.Current.CancellationToken);
        a.Transport.Send(Group, Vote(a, b), new FakeLog(a.Options.Payloads, 1));
        Assert.Equal((false, 0), (a.Status.IsConnected, others.Remembered.Count));
        Assert.False(heard.IsCompleted);

        ages.LocalGeneration = 4;
        ages.MayPass.SetResult();
        await a.UntilConnectedAsync();
        await heard;
        a.Transport.Send(Group, Vote(a, b) with { CampaignTerm = new Term(9) }, new FakeLog(a.Options.Payloads, 1));
        await b.UntilReceivedAsync(1);

        Assert.Equal(new Term(9), Assert.Single(b.Received).Message.CampaignTerm);
        Assert.Equal(4, others.Remembered[a.Options.NodeUuid]);
    }

    [Fact]
    public async Task A_peer_that_sends_no_generation_is_not_checked()
    {
        var ages = new FakeDirectoryGenerations(own: 3);
        await using var a = await StartAsync(1, ages);
        await using var b = await TestPeer.StartAsync(2);

        await TestPeer.ConnectAsync(a, b);

        Assert.Empty(ages.Remembered);
        Assert.False(ages.Asked.Task.IsCompleted);
    }

    [Fact]
    public async Task An_unreachable_peer_is_not_waited_for()
    {
        await using var a = await StartAsync(1, new FakeDirectoryGenerations(own: 3));
        await using var b = await TestPeer.StartAsync(2);
        var gone = b.Address;
        await b.DisposeAsync();

        a.Introduce(b, gone);

        await a.Transport.WaitForFirstAttemptsAsync().WaitAsync(TestContext.Current.CancellationToken);
    }

    private static Task<TestPeer> StartAsync(int node, FakeDirectoryGenerations ages) =>
        TestPeer.StartAsync(node, configure: options => options with { Generations = ages });

    private static RaftMessage Vote(TestPeer from, TestPeer to) =>
        new()
        {
            Kind = RaftMessageKind.VoteRequest,
            From = from.Node,
            To = to.Node,
            FromReplica = from.Options.NodeUuid,
            ToReplica = to.Options.NodeUuid,
            Term = new Term(4),
            CampaignTerm = new Term(5),
        };

    private sealed class FakeDirectoryGenerations(long own) : IDirectoryGenerations
    {
        private long _own = own;

        public long LocalGeneration
        {
            get => Interlocked.Read(ref _own);
            set => Interlocked.Exchange(ref _own, value);
        }

        public ConcurrentDictionary<Guid, long> Before { get; } = [];

        public ConcurrentDictionary<Guid, long> Remembered { get; } = [];

        public TaskCompletionSource<long> Asked { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public TaskCompletionSource MayPass { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public long HighestBefore(PeerIdentity peer) => Before.GetValueOrDefault(peer.NodeUuid);

        public Task RecordPeerGenerationAsync(PeerIdentity peer, long age)
        {
            Remembered[peer.NodeUuid] = age;
            return Task.CompletedTask;
        }

        public Task AdvancePastAsync(PeerIdentity peer, long remembered)
        {
            Asked.TrySetResult(remembered);
            return MayPass.Task;
        }
    }
}
