using Microsoft.Extensions.Time.Testing;
using RaftLog.Primitives;
using RaftLog.Server.KafkaApi.Fetch;

namespace RaftLog.Server.Tests.KafkaApi.Handlers;

/// <summary>The detection of redirect loops.</summary>
public sealed class RedirectHistoryTests
{
    [Theory]
    [InlineData(5, true, false)]
    [InlineData(5, false, true)]
    [InlineData(6, true, true)]
    public void Redirects_pause_only_for_a_consumer_with_a_backlog_and_no_progress(
        long offset,
        bool hasBacklog,
        bool isRedirected
    )
    {
        var time = new FakeTimeProvider();
        var history = new RedirectHistory(time);
        Assert.True(history.TryRedirect(default, new Offset(5), hasBacklog: true));
        Assert.True(history.TryRedirect(default, new Offset(5), hasBacklog: true));

        time.Advance(RedirectHistory.StallMax);
        Assert.Equal(isRedirected, history.TryRedirect(default, new Offset(offset), hasBacklog));
        Assert.Equal(isRedirected, history.TryRedirect(default, new Offset(7), hasBacklog: true));

        time.Advance(RedirectHistory.Suspension);
        Assert.True(history.TryRedirect(default, new Offset(8), hasBacklog: true));
    }
}
