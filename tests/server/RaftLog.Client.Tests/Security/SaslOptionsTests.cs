namespace RaftLog.Client.Tests.Security;

public class SaslOptionsTests
{
    [Fact]
    public void Changing_extensions_does_not_affect_a_copy_of_the_options()
    {
        var sasl = new SaslOptions { Extensions = { ["tenant"] = "a" } };
        var copy = new RaftLogClientOptions { Sasl = sasl }.Copy();

        sasl.Extensions["tenant"] = "b";

        Assert.Equal("a", copy.Sasl?.Extensions["tenant"]);
    }
}
