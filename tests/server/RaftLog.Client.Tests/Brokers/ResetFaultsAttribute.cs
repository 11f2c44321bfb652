using System.Reflection;
using RaftLog.Client.Tests.Brokers;
using Xunit.v3;

[assembly: ResetFaults]

namespace RaftLog.Client.Tests.Brokers;

/// <summary>
/// Resets a shared broker's proxy after each test. A planned fault stays unused if its request times out before it is
/// sent, and would otherwise hit the next test.
/// </summary>
[AttributeUsage(AttributeTargets.Assembly)]
internal sealed class ResetFaultsAttribute : BeforeAfterTestAttribute
{
    public override void After(MethodInfo methodUnderTest, IXunitTest test)
    {
        Reset<RaftLogBroker>();
        Reset<KafkaBroker>();
    }

    private static void Reset<TBroker>()
        where TBroker : BrokerUnderTest =>
        TestContext.Current.GetFixture<TBroker>().AsTask().GetAwaiter().GetResult()?.Proxy.Reset();
}
