namespace RaftLog.Primitives.Tests;

public class KafkaUuidTests
{
    [Fact]
    public void Text_form_is_url_safe_base64_of_the_big_endian_bytes()
    {
        Assert.Equal("AAAAAAAAAAAAAAAAAAAAAQ", RaftGroupId.ClusterMetadata.TopicId.ToKafkaString());
    }

    [Fact]
    public void Text_form_round_trips()
    {
        var id = Guid.NewGuid();

        Assert.True(KafkaUuid.TryParse(id.ToKafkaString(), out var read));
        Assert.Equal(id, read);
    }

    /// <summary>One random UUID in 64 starts with a dash, so a thousand almost certainly include one.</summary>
    [Fact]
    public void Uuids_never_start_with_a_dash() =>
        Assert.DoesNotContain(Enumerable.Range(0, 1000), static _ =>
            KafkaUuid.NewTypeable().ToKafkaString().StartsWith('-')
        );

    [Theory]
    [InlineData("")]
    [InlineData("AAAAAAAAAAAAAAAAAAAAAQ==")]
    [InlineData("AAAAAAAAAAAAAAAAAAAA+Q")]
    public void Invalid_text_is_rejected(string text) => Assert.False(KafkaUuid.TryParse(text, out _));
}
