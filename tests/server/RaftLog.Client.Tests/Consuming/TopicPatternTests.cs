using RaftLog.Client.Consuming;
using RaftLog.Protocol.Messages;

namespace RaftLog.Client.Tests.Consuming;

public class TopicPatternTests
{
    [Theory]
    [InlineData(".*", "a,ab,b,aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa-")]
    [InlineData("a|b", "a,b")]
    [InlineData("^a.?$", "a,ab")]
    [InlineData("(a+)+", "a")]
    public void A_pattern_matches_whole_names_in_linear_time_and_no_internal_topic(string pattern, string expected)
    {
        string[] names = ["a", "ab", "b", $"{new string('a', 60)}-"];
        var all = new MetadataResponse
        {
            Topics =
            [
                new() { Name = "__consumer_offsets", IsInternal = true },
                .. names.Select(static n => new MetadataResponse.Topic { Name = n }),
            ],
        };

        Assert.Equal(
            expected.Split(',').Order(StringComparer.Ordinal),
            new TopicPattern(pattern, TimeSpan.Zero).Match(all)
        );
    }

    [Theory]
    [InlineData("*")]
    [InlineData("a)|(b")]
    [InlineData("(?!a).*")]
    public void An_invalid_pattern_is_rejected(string pattern)
    {
        var failure = Assert.Throws<ArgumentException>(() => Options(pattern).Check());

        Assert.StartsWith($"TopicPattern '{pattern}' is invalid", failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_pattern_excludes_fixed_partitions() =>
        Assert.Throws<ArgumentException>(() => (Options("t.*") with { Partitions = [new("t", 0)] }).Check());

    private static ConsumerOptions<string, int> Options(string pattern) =>
        new() { GroupId = "g", TopicPattern = pattern };
}
