using RaftLog.Server.KafkaApi.Quotas;
using RaftLog.Server.KafkaApi.Requests;

namespace RaftLog.Server.Tests.KafkaApi.Quotas;

public sealed class ThrottleTimeTrackerTests
{
    private readonly ThrottleTimeTracker _book = new();

    [Fact]
    public void Time_counts_as_it_passes_and_once_for_all_connections_of_a_client()
    {
        _book.Add(Client(0), 1, Seconds(10), now: Seconds(100));
        _book.Add(Client(0), 1, Seconds(10), now: Seconds(104));
        _book.Add(Client(0), 1, Seconds(1), now: Seconds(105));

        Assert.Equal(Seconds(6), _book.Read(Seconds(106))[Client(0)].Waited);
        Assert.Equal(Seconds(14), _book.Read(Seconds(200))[Client(0)].Waited);

        _book.Add(Client(0), 1, Seconds(10), now: Seconds(300));
        Assert.Equal(Seconds(15), _book.Read(Seconds(301))[Client(0)].Waited);
    }

    [Fact]
    public void A_full_tracker_replaces_clients_that_are_no_longer_throttled()
    {
        for (var i = 0; i <= ThrottleTimeTracker.CountMax; i++)
            _book.Add(Client(i), 1, Seconds(i == 0 ? 60 : 5), now: Seconds(0));
        Assert.Equal(ThrottleTimeTracker.CountMax, _book.Read(Seconds(0)).Count);

        _book.Add(Client(-1), 1, Seconds(5), now: Seconds(10));

        Assert.Equal(
            ["-1", "0"],
            _book.Read(Seconds(10)).Keys.Select(static who => who.Client.Id).Order(StringComparer.Ordinal)
        );
    }

    private static TimeSpan Seconds(int seconds) => TimeSpan.FromSeconds(seconds);

    private static ThrottleTimeTracker.ThrottledClient Client(int number) =>
        new(ClientQuota.Produced, "User:alice", new ClientName($"{number}", "127.0.0.1"));
}
