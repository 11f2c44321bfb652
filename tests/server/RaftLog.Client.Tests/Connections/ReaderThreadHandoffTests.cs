using RaftLog.Client.Connections;

namespace RaftLog.Client.Tests.Connections;

public class ReaderThreadHandoffTests
{
    private readonly ReaderThreadHandoff _handoff = new();

    [Fact]
    public void A_reader_thread_that_was_not_replaced_continues_reading()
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
    public void A_blocked_inline_continuation_is_detected_at_the_second_check()
    {
        Assert.True(_handoff.TryBeginInline(1));
        Assert.Equal((false, true), _handoff.CheckOverdue());
        Assert.Equal((true, false), _handoff.CheckOverdue());
        Assert.False(_handoff.EndInline(1));
    }

    [Fact]
    public void Overdue_checks_stop_when_no_continuations_run_inline()
    {
        Assert.True(_handoff.TryBeginInline(1));
        Assert.True(_handoff.EndInline(1));

        Assert.Equal((false, true), _handoff.CheckOverdue());
        Assert.Equal((false, false), _handoff.CheckOverdue());
    }

    [Fact]
    public void Repeated_thread_replacements_increase_the_backoff_for_inlining()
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
