using Microsoft.Extensions.Time.Testing;
using RaftLog.Client.Connections.Security;

namespace RaftLog.Client.Tests.Security;

public class KeytabLoginsTests
{
    private readonly FakeTimeProvider _clock = new();
    private readonly KeytabLogins _logins = new();

    [Fact]
    public void An_outdated_keytab_is_tried_only_a_few_times_in_five_minutes()
    {
        var attempts = 0;
        for (var second = 0; second < 300; second++, _clock.Advance(TimeSpan.FromSeconds(1)))
        {
            if (!_logins.IsDue(_clock))
                continue;
            attempts++;
            _logins.Failed(_clock);
        }

        Assert.InRange(attempts, 6, 7);
    }

    [Fact]
    public void A_successful_login_resets_the_delay()
    {
        for (var i = 0; i < 10; i++)
            _logins.Failed(_clock);

        _logins.Succeeded();
        Assert.True(_logins.IsDue(_clock));

        _logins.Failed(_clock);
        _clock.Advance(TimeSpan.FromSeconds(6));
        Assert.True(_logins.IsDue(_clock));
    }
}
