using CsCheck;
using RaftLog.Coordination.ConsumerGroups;

namespace RaftLog.Coordination.Tests.ConsumerGroups;

/// <summary>The coordinator's timers against a plain sorted list.</summary>
public sealed class TimerTests
{
    [Fact]
    public void Timers_fire_at_their_last_setting_and_only_then()
    {
        var operation = Gen.Select(Gen.Int[0, 3], Gen.Int[0, 5], Gen.Int[0, 100]);
        operation
            .Array[1, 60]
            .ForAll(static operations =>
            {
                var timers = new Timers<GroupTimer>();
                var model = new Dictionary<GroupTimer, long>();
                var now = 0L;
                foreach (var (kind, which, amount) in operations)
                {
                    var timer = new GroupTimer("g", GroupTimerKind.ClassicSession, $"m{which}");
                    if (kind <= 1)
                    {
                        timers.Set(timer, now + amount);
                        model[timer] = now + amount;
                    }
                    else if (kind == 2)
                    {
                        timers.Cancel(timer);
                        model.Remove(timer);
                    }
                    else
                    {
                        now += amount;
                        Fire(timers, model, now);
                    }

                    Assert.Equal(model.Count, timers.Count);
                    if (model.Count > 0)
                        Assert.True(timers.NextMs <= model.Values.Min());
                }
            });
    }

    private static void Fire(Timers<GroupTimer> timers, Dictionary<GroupTimer, long> model, long now)
    {
        var before = long.MinValue;
        while (timers.TryTakeDue(now, out var due))
        {
            Assert.True(model.Remove(due, out var dueMs));
            Assert.InRange(dueMs, before, now);
            before = dueMs;
        }

        Assert.All(model.Values, dueMs => Assert.True(dueMs > now));
    }
}
