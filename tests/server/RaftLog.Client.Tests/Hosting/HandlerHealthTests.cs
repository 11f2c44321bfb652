using Microsoft.Extensions.Diagnostics.HealthChecks;
using static RaftLog.Client.Tests.Hosting.Records;

namespace RaftLog.Client.Tests.Hosting;

/// <summary>Health means progress.</summary>
public sealed class HandlerHealthTests
{
    public static TheoryData<HandlerKind> Kinds => [.. Enum.GetValues<HandlerKind>()];

    [Theory]
    [MemberData(nameof(Kinds))]
    public async Task A_handler_is_degraded_while_nearly_every_record_fails(HandlerKind kind)
    {
        await using var broker = await StartBrokerAsync([.. Enumerable.Repeat("failing", 12)]);
        await using var application = await AnyHandler.StartAsync(broker, kind, static (order, _, _) =>
            order.Value == "failing" ? throw new TimeoutException("no database") : default
        );

        await application.UntilHealthAsync(HealthStatus.Degraded, "records have failed. no database");

        await Waiting.UntilAsync(async () =>
        {
            await broker.SendAsync("orders", "valid");
            return (await application.CheckHealthAsync()).Status == HealthStatus.Healthy;
        });
    }

    [Fact]
    public async Task A_backlog_that_waits_for_a_long_backoff_is_reported()
    {
        await using var broker = await StartBrokerAsync("failing");
        var hour = TimeSpan.FromHours(1);

        await using var application = await Application.StartAsync(
            broker.BootstrapServers,
            static (_, _) => throw new TimeoutException(),
            o => (o.RetryBackoff, o.RetryBackoffMax, o.StuckAfter) = (hour, hour, TimeSpan.FromMilliseconds(100))
        );

        await application.UntilHealthAsync(HealthStatus.Degraded, "backlog of orders-0 has stayed at offset 0");
    }

    [Theory]
    [InlineData("Fetch", "TOPIC_AUTHORIZATION_FAILED")]
    [InlineData("ConsumerGroupHeartbeat", "GROUP_AUTHORIZATION_FAILED")]
    public async Task A_handler_without_records_is_healthy_again_once_it_can_read(string api, string error)
    {
        await using var broker = await StartBrokerAsync();
        broker.Faults.FailNext(api, error, times: 100_000);
        await using var application = await Application.StartAsync(broker.BootstrapServers, new Journal().Write);
        await application.UntilHealthAsync(HealthStatus.Unhealthy, "consuming failed");

        await broker.Faults.HealAsync();

        await application.UntilHealthAsync(HealthStatus.Healthy);
    }
}
