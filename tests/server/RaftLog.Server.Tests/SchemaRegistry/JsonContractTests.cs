using RaftLog.Client;
using RaftLog.Client.SchemaRegistry;

namespace RaftLog.Server.Tests.SchemaRegistry;

/// <summary>Classes that System.Text.Json would treat differently from what their author expects.</summary>
public sealed class JsonContractTests : IDisposable
{
    private readonly SchemaRegistryClient _registry = new("http://localhost:1"); // never called

    public void Dispose() => _registry.Dispose();

    [Fact]
    public async Task A_member_that_Newtonsoft_ignores_is_not_published_but_may_be_read()
    {
        var serde = new JsonSchemaSerde<Order>(_registry);
        await using var client = new RaftLogClient("localhost:1");

        var refusal = Assert.Throws<ArgumentException>(() =>
            client.CreateProducer<string, Order>(new() { ValueSerializer = serde })
        );

        Assert.StartsWith("Payment.Card is published", refusal.Message, StringComparison.Ordinal);
        Assert.StartsWith(
            "Order.Total is not named total_cents",
            Assert.Single(serde.FindProblems(isWriting: false)).Message,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public void A_parameter_with_the_default_of_a_struct_is_named()
    {
        var refusal = Assert.Throws<ArgumentException>(() => new JsonSchemaSerde<Discount>(_registry));

        Assert.Contains("Guid? Coupon = null", refusal.Message, StringComparison.Ordinal);
    }

    public sealed record Order(
        [property: Newtonsoft.Json.JsonProperty("total_cents")] int Total,
        IReadOnlyList<Payment> Payments
    );

    public sealed record Payment([property: Newtonsoft.Json.JsonIgnore] string Card);

    public sealed record Discount(string Item, Guid Coupon = default);
}
