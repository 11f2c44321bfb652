using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using RaftLog.Protocol;
using RaftLog.Server.Observability;

namespace RaftLog.Server.Tests.Observability;

public sealed partial class EventHistoryLoggerTests
{
    [Fact]
    public void A_broker_that_is_down_for_hours_causes_one_warning_and_evicts_no_events()
    {
        var time = new FakeTimeProvider();
        var history = new RecentHistory(time);
        using var remembered = new EventHistoryLogger(NullLoggerFactory.Instance, history);
        using var lines = new RateLimitedLogger(remembered, time);
        var logger = lines.CreateLogger("RaftLog.Transport");

        Fenced(logger, 3);
        for (var i = 0; i < 10 * RecentHistory.PerKindMax; i++)
        {
            Unreachable(logger, 3);
            time.Advance(TimeSpan.FromSeconds(10));
        }

        Connected(logger, 3);

        var kept = history
            .List()
            .OrderBy(static each => each.Number)
            .ToLookup(static each => each.IsRoutine, static each => each.Text);
        Assert.Equal(["Broker 3 is fenced", "peer[3] cannot be reached"], kept[false]);
        Assert.Equal((RecentHistory.PerKindMax, "peer[3] connected"), (kept[true].Count(), kept[true].Last()));
    }

    [Theory]
    [InlineData(ErrorCode.None, "group a: None: succeeded")]
    [InlineData(ErrorCode.GroupAuthorizationFailed, "group a: None: GroupAuthorizationFailed")]
    public void An_audit_event_names_its_outcome_and_keeps_the_resource_name(ErrorCode outcome, string expected)
    {
        var history = new RecentHistory(new FakeTimeProvider());
        using var remembered = new EventHistoryLogger(NullLoggerFactory.Instance, history);

        var logger = remembered.CreateLogger("RaftLog.Audit");

        Audited(logger, "group a: None", outcome);

        Assert.Equal(expected, Assert.Single(history.List()).Text);
    }

    [LoggerMessage(5150, LogLevel.Information, "{Resource}: {Outcome}")]
    private static partial void Audited(ILogger logger, string resource, ErrorCode outcome);

    [LoggerMessage(3000, LogLevel.Information, "peer[{Peer}] connected")]
    private static partial void Connected(ILogger logger, int peer);

    [LoggerMessage(3001, LogLevel.Warning, "peer[{Peer}] cannot be reached")]
    private static partial void Unreachable(ILogger logger, int peer);

    [LoggerMessage(4014, LogLevel.Information, "Broker {NodeId} is fenced")]
    private static partial void Fenced(ILogger logger, int nodeId);
}
