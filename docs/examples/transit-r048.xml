<?xml version="1.0" encoding="UTF-8"?>
<!-- Model-written example: an EAEU transit declaration R.048. Companies, numbers and codes are invented. -->
<td:TransitDeclaration xmlns:td="urn:EEC:R:048:TransitDeclaration:v1.0.0"
    xmlns:csdo="urn:EEC:M:SimpleDataObjects:v0.4.14" xmlns:ccdo="urn:EEC:M:ComplexDataObjects:v0.4.14"
    xmlns:casdo="urn:EEC:M:CA:SimpleDataObjects:v1.8.1" xmlns:cacdo="urn:EEC:M:CA:ComplexDataObjects:v1.8.1">
  <csdo:EDocCode>R.048</csdo:EDocCode>
  <csdo:EDocId>5b0f6c1e-7a43-4d28-9e61-2c8d0a7f3b94</csdo:EDocId>
  <csdo:EDocDateTime>2026-11-22T09:40:00+05:00</csdo:EDocDateTime>
  <casdo:DeclarationKindCode>ТТ</casdo:DeclarationKindCode>
  <casdo:TransitProcedureCode codeListId="2033">ТР</casdo:TransitProcedureCode>
  <casdo:EDocIndicatorCode>ЭД</casdo:EDocIndicatorCode>
  <casdo:GoodsQuantity>2</casdo:GoodsQuantity>
  <casdo:CargoQuantity>1050</casdo:CargoQuantity>
  <casdo:TotalGrossMassMeasure measurementUnitCode="166" measurementUnitCodeListId="2016">19000</casdo:TotalGrossMassMeasure>
  <casdo:TotalAmount currencyCode="USD" currencyCodeListId="2022">16500.00</casdo:TotalAmount>
  <cacdo:TIRCarnetIdDetails><casdo:TIRSeriesId>XH</casdo:TIRSeriesId><casdo:TIRId>81234567</casdo:TIRId></cacdo:TIRCarnetIdDetails>
  <casdo:ContainerIndicator>false</casdo:ContainerIndicator>
  <cacdo:TransportMeansItemDetails>
    <csdo:UnifiedTransportModeCode codeListId="2004">30</csdo:UnifiedTransportModeCode>
    <csdo:TransportMeansRegId countryCode="KZ" countryCodeListId="2021">777ABC18</csdo:TransportMeansRegId>
  </cacdo:TransportMeansItemDetails>
  <cacdo:DeclarantDetails>
    <csdo:SubjectName>Zhetysu Transit</csdo:SubjectName>
    <csdo:TaxpayerId>010140000127</csdo:TaxpayerId>
    <ccdo:SubjectAddressDetails>
      <csdo:UnifiedCountryCode codeListId="2021">KZ</csdo:UnifiedCountryCode>
      <csdo:CityName>Алматы</csdo:CityName>
    </ccdo:SubjectAddressDetails>
  </cacdo:DeclarantDetails>
  <cacdo:TDGoodsShipmentDetails>
    <csdo:ObjectOrdinal>1</csdo:ObjectOrdinal>
    <cacdo:TransportDocumentDetails>
      <csdo:DocKindCode codeListId="2009">02015</csdo:DocKindCode>
      <csdo:DocId>CMR-0417</csdo:DocId>
      <csdo:DocCreationDate>2026-11-20</csdo:DocCreationDate>
    </cacdo:TransportDocumentDetails>
    <casdo:DepartureCountryCode codeListId="2021">CN</casdo:DepartureCountryCode>
    <casdo:DestinationCountryCode codeListId="2021">AZ</casdo:DestinationCountryCode>
    <casdo:TotalGrossMassMeasure measurementUnitCode="166" measurementUnitCodeListId="2016">19000</casdo:TotalGrossMassMeasure>
    <cacdo:ConsignorDetails><csdo:SubjectName>Yili Fruit</csdo:SubjectName></cacdo:ConsignorDetails>
    <cacdo:ConsigneeDetails><csdo:SubjectName>Baku Foods</csdo:SubjectName></cacdo:ConsigneeDetails>
    <cacdo:TransitDestinationDetails>
      <ccdo:CustomsOfficeDetails>
        <csdo:CustomsOfficeCode>39856203</csdo:CustomsOfficeCode>
        <csdo:UnifiedCountryCode codeListId="2021">KZ</csdo:UnifiedCountryCode>
      </ccdo:CustomsOfficeDetails>
    </cacdo:TransitDestinationDetails>
    <cacdo:TransitGoodsItemDetails>
      <casdo:ConsignmentItemOrdinal>1</casdo:ConsignmentItemOrdinal>
      <csdo:CommodityCode>080810</csdo:CommodityCode>
      <casdo:GoodsDescriptionText>Яблоки свежие</casdo:GoodsDescriptionText>
      <csdo:UnifiedGrossMassMeasure measurementUnitCode="166" measurementUnitCodeListId="2016">17900</csdo:UnifiedGrossMassMeasure>
      <csdo:UnifiedNetMassMeasure measurementUnitCode="166" measurementUnitCodeListId="2016">17000</csdo:UnifiedNetMassMeasure>
      <cacdo:CargoPackagePalletDetails><casdo:CargoQuantity>1000</casdo:CargoQuantity></cacdo:CargoPackagePalletDetails>
      <casdo:CAValueAmount currencyCode="USD" currencyCodeListId="2022">15300.00</casdo:CAValueAmount>
      <cacdo:TDPresentedDocDetails>
        <csdo:DocKindCode codeListId="2009">04021</csdo:DocKindCode>
        <csdo:DocId>YF-2026-118</csdo:DocId>
        <casdo:LineId>1</casdo:LineId>
        <cacdo:DocumentPresentingDetails/>
      </cacdo:TDPresentedDocDetails>
    </cacdo:TransitGoodsItemDetails>
    <cacdo:TransitGoodsItemDetails>
      <casdo:ConsignmentItemOrdinal>2</casdo:ConsignmentItemOrdinal>
      <csdo:CommodityCode>200290</csdo:CommodityCode>
      <casdo:GoodsDescriptionText>Паста томатная</casdo:GoodsDescriptionText>
      <csdo:UnifiedGrossMassMeasure measurementUnitCode="166" measurementUnitCodeListId="2016">1100</csdo:UnifiedGrossMassMeasure>
      <csdo:UnifiedNetMassMeasure measurementUnitCode="166" measurementUnitCodeListId="2016">1000</csdo:UnifiedNetMassMeasure>
      <cacdo:CargoPackagePalletDetails><casdo:CargoQuantity>50</casdo:CargoQuantity></cacdo:CargoPackagePalletDetails>
      <casdo:CAValueAmount currencyCode="USD" currencyCodeListId="2022">1200.00</casdo:CAValueAmount>
      <cacdo:TDPresentedDocDetails>
        <csdo:DocKindCode codeListId="2009">04021</csdo:DocKindCode>
        <csdo:DocId>YF-2026-118</csdo:DocId>
        <casdo:LineId>2</casdo:LineId>
        <cacdo:DocumentPresentingDetails/>
      </cacdo:TDPresentedDocDetails>
    </cacdo:TransitGoodsItemDetails>
  </cacdo:TDGoodsShipmentDetails>
  <cacdo:CustomsIdentificationDetails>
    <casdo:CustomsIdentificationMethodCode>01</casdo:CustomsIdentificationMethodCode>
    <cacdo:CustomsIdentificationMeansIdDetails>
      <casdo:CustomsIdentificationMeansId>CN0000001</casdo:CustomsIdentificationMeansId>
    </cacdo:CustomsIdentificationMeansIdDetails>
  </cacdo:CustomsIdentificationDetails>
  <cacdo:CarrierDetails>
    <csdo:SubjectName>Zhetysu Trans</csdo:SubjectName>
    <cacdo:CarrierRepresentativeDetails>
      <ccdo:FullNameDetails><csdo:LastName>Водитель</csdo:LastName></ccdo:FullNameDetails>
      <casdo:RoleCode>1</casdo:RoleCode>
    </cacdo:CarrierRepresentativeDetails>
  </cacdo:CarrierDetails>
  <cacdo:TransitGuaranteeDetails><casdo:GuaranteePresentCode>0</casdo:GuaranteePresentCode></cacdo:TransitGuaranteeDetails>
</td:TransitDeclaration>
