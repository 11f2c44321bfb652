namespace RaftLog.Primitives.Tests;

public sealed class WitnessIdTests
{
    [Fact]
    public void The_witness_of_a_broker_is_distinguished_from_its_full_replica_by_the_uuid_alone()
    {
        for (var i = 0; i < 100; i++)
        {
            var copy = Guid.NewGuid();
            var witness = WitnessId.Of(copy);
            Assert.Equal((false, true), (WitnessId.IsWitness(copy), WitnessId.IsWitness(witness)));
            Assert.Equal(witness, WitnessId.Of(witness));
            Assert.Equal(copy.ToString().Remove(14, 1), witness.ToString().Remove(14, 1));
        }
    }
}
