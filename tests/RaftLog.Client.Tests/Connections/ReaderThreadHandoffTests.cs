using RaftLog.Client.Connections;

namespace RaftLog.Client.Tests.Connections;

public class ReaderThreadHandoffTests
{
    private readonly ReaderThreadHandoff _handoff = new();

    [Fact]
    public void A_thread_that_nobody_missed_reads_on()
    {
        Assert.True(_handoff.TryBeginInline(1));
        Assert.False(_handoff.Replace(1));
        Assert.True(_handoff.EndInline(1));
        Assert.False(_handoff.Replace(2));
    }

    [Fact]
    public void Only_one_thread_replaces_a_reader_that_has_left()
    {
        Assert.True(_handoff.TryBeginInline(1));

        Assert.True(_handoff.Replace(2));
        Assert.False(_handoff.Replace(3));

        Assert.False(_handoff.EndInline(1));
    }

    [Fact]
    public void A_program_that_keeps_the_thread_is_noticed_at_the_second_look()
    {
        Assert.True(_handoff.TryBeginInline(1));
        Assert.Equal((false, true), _handoff.CheckOverdue());
        Assert.Equal((true, false), _handoff.CheckOverdue());
        Assert.False(_handoff.EndInline(1));
    }

    [Fact]
    public void Nobody_looks_any_more_once_the_thread_does_not_leave()
    {
        Assert.True(_handoff.TryBeginInline(1));
        Assert.True(_handoff.EndInline(1));

        Assert.Equal((false, true), _handoff.CheckOverdue());
        Assert.Equal((false, false), _handoff.CheckOverdue());
    }

    [Fact]
    public void A_thread_that_is_missed_again_and_again_stays_longer_and_longer()
    {
        var responses = 0;
        for (var missed = 0; missed < 20; missed++)
        {
            while (!_handoff.TryBeginInline(1))
                responses++;
            Assert.True(_handoff.Replace(2));
        }

        Assert.InRange(responses, 9 * ReaderThreadHandoff.InlineSkipsMax, 20 * ReaderThreadHandoff.InlineSkipsMax);
    }
}
