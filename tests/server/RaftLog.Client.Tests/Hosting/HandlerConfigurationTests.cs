using System.Text;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using RaftLog.Client.Hosting;

namespace RaftLog.Client.Tests.Hosting;

public sealed class HandlerConfigurationTests
{
    [Fact]
    public void A_section_sets_the_options_that_it_names()
    {
        var options = new HandlerOptions<string, string> { DeadLetterTopic = "kept" };

        options.ReadFrom(
            Section(
                """
                "groupId": "billing", "Topics": ["orders", "refunds"], "StartAt": "End", "AttemptsMax": 2,
                "Processing": { "Ordering": "PerPartition" }, "RetryTopics": [{ "Topic": "retry", "Delay": "00:05:00" }]
                """
            )
        );

        Assert.Equal(["orders", "refunds"], options.Topics);
        Assert.Equal(
            ("billing", Position.End, 2, Ordering.PerPartition, TimeSpan.FromMinutes(5), "kept"),
            (
                options.GroupId,
                options.StartAt,
                options.AttemptsMax,
                options.Processing.Ordering,
                options.RetryTopics.Single().Delay,
                options.DeadLetterTopic
            )
        );
    }

    [Theory]
    [InlineData(
        """ "RetryTopics": [{ "Topic": "r", "Delay": "10" }] """,
        "H:RetryTopics:0:Delay: '10' is not a time span"
    )]
    [InlineData(
        """ "RetryTopics": [{ "Topic": "r", "Delay": "5m" }] """,
        "H:RetryTopics:0:Delay: '5m' is not a time span"
    )]
    [InlineData(""" "RetryTopics": ["r"] """, "H:RetryTopics:0: needs a Topic and a Delay")]
    [InlineData(""" "RetryTopics": { "Topic": "r" } """, "H:RetryTopics: must be a list")]
    [InlineData(""" "DeadLeterTopic": "d" """, "H:DeadLeterTopic: unknown key. Did you mean DeadLetterTopic?")]
    [InlineData(""" "Processing": 4 """, "H:Processing: a plain value is not valid here")]
    [InlineData(""" "StartAt": "Newest" """, "H:StartAt: 'Newest' is not a position")]
    [InlineData(""" "StartAt": "01:00:00" """, "H:StartAt: '01:00:00' is not a position")]
    [InlineData(""" "Topics": "a,b", "Topics:0": "c" """, "H:Topics: one configuration source has a string")]
    [InlineData("", "H: the configuration has no such section")]
    public void A_mistake_is_named_with_its_path(string keys, string error)
    {
        var failure = Assert.Throws<OptionsValidationException>(() =>
            new HandlerOptions<string, string>().ReadFrom(Section(keys))
        );

        Assert.StartsWith(error, failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_queue_handler_has_its_own_keys()
    {
        var options = new ShareConsumerOptions<string, string>();

        options.ReadFrom(Section(""" "Topics": "mails, texts", "Prefetch": 3 """));

        Assert.Equal((2, 3), (options.Topics.Count, options.Prefetch));
        Assert.Throws<OptionsValidationException>(() => options.ReadFrom(Section(""" "AttemptsMax": 3 """)));
    }

    [Theory]
    [InlineData(null, "node1:9092", "zone-a")]
    [InlineData("localhost:9092", "localhost:9092", null)]
    public async Task A_delegate_without_brokers_overrides_the_default_section(
        string? own,
        string servers,
        string? rack
    )
    {
        var services = new ServiceCollection().AddSingleton<IConfiguration>(
            Configuration(
                """{ "RaftLog": { "BootstrapServers": "node1:9092", "ClientId": "file", "ClientRack": "zone-a" } }"""
            )
        );
        services.AddRaftLog(o =>
        {
            o.ClientId = "shop";
            if (own is not null)
                o.BootstrapServers = own;
        });
        await using var provider = services.BuildServiceProvider();

        var options = provider.GetRequiredService<IOptions<RaftLogClientOptions>>().Value;

        Assert.Equal((servers, "shop", rack), (options.BootstrapServers, options.ClientId, options.ClientRack));
    }

    private static IConfigurationSection Section(string keys) =>
        Configuration($$"""{ "H": { {{keys}} } }""").GetSection("H");

    private static IConfigurationRoot Configuration(string json) =>
        new ConfigurationBuilder().AddJsonStream(new MemoryStream(Encoding.UTF8.GetBytes(json))).Build();
}
