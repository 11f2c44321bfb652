using Microsoft.Extensions.Configuration;
using RaftLog.Client.Hosting;

namespace RaftLog.Client.Tests.Hosting;

public sealed class HandlerOptionsTests
{
    [Theory]
    [InlineData("End", -1)]
    [InlineData("earliest", -2)]
    [InlineData("1970-01-01T01:00:01+01:00", 1000)]
    public void The_start_position_is_bound_from_configuration(string text, long timestamp) =>
        Assert.Equal(timestamp, Bind(("StartAt", text)).StartAt.Timestamp);

    [Fact]
    public void An_unknown_start_position_is_an_error() =>
        Assert.Throws<InvalidOperationException>(static () => Bind(("StartAt", "Newest")));

    [Theory]
    [InlineData("orders", "is one of Topics")]
    [InlineData("refunds.retry", "matches TopicPattern")]
    [InlineData("dead", "is already a retry topic")]
    public void A_retry_topic_must_not_form_a_loop(string topic, string conflict)
    {
        var options = Bind(
            ("GroupId", "billing"),
            ("Topics:0", "orders"),
            ("TopicPattern", "refunds.*"),
            ("DeadLetterTopic", "dead"),
            ("RetryTopics:0:Topic", topic),
            ("RetryTopics:0:Delay", "00:01:00")
        );

        Assert.Contains(conflict, Assert.Throws<ArgumentException>(options.Check).Message, StringComparison.Ordinal);
    }

    private static HandlerOptions<string, string> Bind(params (string Key, string? Value)[] keys)
    {
        var options = new HandlerOptions<string, string>();
        new ConfigurationBuilder().AddInMemoryCollection(keys.ToDictionary()).Build().Bind(options);
        return options;
    }
}
