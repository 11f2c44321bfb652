using Microsoft.Extensions.Diagnostics.HealthChecks;
using RaftLog.Client.Hosting;

namespace RaftLog.Client.Tests.Hosting;

/// <summary>Retry rules by exception type.</summary>
public sealed class RetryRuleTests
{
    [Fact]
    public async Task The_first_matching_rule_decides_and_other_exceptions_keep_the_default()
    {
        await using var broker = await Records.StartBrokerAsync(
            "derived",
            "skipped",
            "slow",
            "other",
            "unreadable",
            "good"
        );
        var (journal, log) = (new Journal(), new RecordingLogs());

        await using (
            await Application.StartAsync(
                broker.BootstrapServers,
                (r, ct) =>
                    r.Value switch
                    {
                        "derived" => throw new ArgumentNullException(nameof(r)),
                        "skipped" => throw new ArgumentException("duplicate"),
                        "slow" => throw new TimeoutException(),
                        "other" => throw new InvalidOperationException("wrapped", new ArgumentException("inner")),
                        _ => journal.Write(r, ct),
                    },
                static o =>
                {
                    (o.DeadLetterTopic, o.AttemptsMax, o.ValueDeserializer) = (
                        "orders.dlq",
                        2,
                        new FailingDeserializer()
                    );
                    o.RetryRules =
                    [
                        RetryRule.Skip<TimeoutException>(static _ => throw new NotSupportedException()),
                        RetryRule.Skip<ArgumentException>(static e => e.Message == "duplicate") with
                        {
                            AttemptsMax = 3,
                        },
                        RetryRule.DeadLetter<ArgumentException>(),
                        RetryRule.Retry<TimeoutException>(attemptsMax: 4),
                        RetryRule.Skip<FormatException>(),
                    ];
                },
                log: log
            )
        )
        {
            await journal.HasAsync("good");
        }

        Assert.Equal(["derived:1", "slow:4", "other:2"], await broker.DeadLettersAsync());
        Assert.Equal(6, await broker.CommittedAsync());
        Assert.True(log.Has("Warning: Work: skipped orders-0 at offset 1 after attempt 3, as a retry rule specifies"));
        Assert.True(
            log.Has(
                "Error: Work: the predicate of RetryRules[0] threw an exception. The rule is treated as not matching"
            )
        );
    }

    [Fact]
    public async Task An_outage_is_waited_out_and_does_not_use_up_the_attempts_for_other_exceptions()
    {
        await using var broker = await Records.StartBrokerAsync("one", "two");
        var (journal, restored, hiccups) = (new Journal(), new TaskCompletionSource(), 1);
        await using var application = await Application.StartAsync(
            broker.BootstrapServers,
            (r, ct) =>
            {
                if (!restored.Task.IsCompleted)
                    throw new IOException("database is down");
                return hiccups-- > 0 ? throw new InvalidOperationException() : journal.Write(r, ct);
            },
            static o =>
                (o.DeadLetterTopic, o.AttemptsMax, o.RetryRules) = (
                    "orders.dlq",
                    2,
                    [RetryRule.RetryForever<IOException>()]
                )
        );

        await Waiting.UntilAsync(async () =>
            (await application.CheckHealthAsync()).Description!.EndsWith(
                "times: database is down",
                StringComparison.Ordinal
            )
        );
        restored.SetResult();
        await journal.HasAsync("two");

        Assert.Equal(["one", "two"], journal.Values);
        Assert.Empty(await broker.DeadLettersAsync());
        Assert.Equal(HealthStatus.Healthy, (await application.CheckHealthAsync()).Status);
    }

    [Fact]
    public async Task A_rule_has_its_own_backoff_and_shutdown_leaves_the_waiting_record_uncommitted()
    {
        await using var broker = await Records.StartBrokerAsync("good", "waits");
        var journal = new Journal();

        await using (
            await Application.StartAsync(
                broker.BootstrapServers,
                async (r, ct) =>
                {
                    await journal.Write(r, ct);
                    if (r.Value == "waits")
                        throw new IOException();
                },
                static o =>
                    o.RetryRules = [
                        RetryRule.Skip<IOException>() with
                        {
                            AttemptsMax = 2,
                            RetryBackoff = TimeSpan.FromHours(1),
                        },
                    ]
            )
        )
        {
            await journal.HasAsync("waits");
        }

        Assert.Equal(["good", "waits"], journal.Values);
        Assert.Equal(1, await broker.CommittedAsync());
    }

    [Fact]
    public void The_backoff_of_a_rule_is_not_capped_by_the_shorter_limit_of_the_handler()
    {
        var rule = RetryRule.RetryForever<IOException>() with { RetryBackoff = TimeSpan.FromMinutes(10) };

        Assert.Equal(
            (TimeSpan.FromMinutes(10), TimeSpan.FromMinutes(10)),
            rule.BackoffWith(TimeSpan.FromSeconds(1), TimeSpan.FromMinutes(1))
        );
    }

    [Fact]
    public async Task A_skip_rule_stops_at_the_limit_for_unreadable_records()
    {
        await using var broker = await Records.StartBrokerAsync("unreadable", "unreadable", "good");
        var journal = new Journal();
        await using var application = await Application.StartAsync(broker.BootstrapServers, journal.Write, static o =>
            (o.ValueDeserializer, o.UnreadableMax, o.RetryRules) = (
                new FailingDeserializer(),
                1,
                [RetryRule.Skip<FormatException>()]
            )
        );

        await Waiting.UntilAsync(async () =>
            (await application.CheckHealthAsync()).Description!.Contains(
                "is stalled at offset 1, which cannot be deserialized",
                StringComparison.Ordinal
            )
        );

        Assert.Empty(journal.Values);
    }

    [Theory]
    [InlineData(0, "RetryRules[0].AttemptsMax is 0. It must be at least 1.")]
    [InlineData(1, "RetryRules[0].RetryBackoff must be above zero")]
    [InlineData(2, "RetryRules[0] dead-letters IOException, but DeadLetterTopic is null.")]
    [InlineData(3, "RetryRules[1] for IOException can never match, because the rule for Exception comes first.")]
    public void A_wrong_rule_is_rejected(int example, string message)
    {
        RetryRule[][] examples =
        [
            [RetryRule.Retry<IOException>(attemptsMax: 0)],
            [RetryRule.Skip<IOException>() with { RetryBackoff = TimeSpan.Zero }],
            [RetryRule.DeadLetter<IOException>()],
            [RetryRule.RetryForever<Exception>(), RetryRule.Skip<IOException>()],
        ];

        var options = new HandlerOptions<string, string>
        {
            GroupId = "billing",
            Topics = ["orders"],
            RetryRules = examples[example],
        };

        Assert.StartsWith(
            message,
            Assert.ThrowsAny<ArgumentException>(options.Check).Message,
            StringComparison.Ordinal
        );
    }
}
